/**
 * Decides whether the alerts of a Grafana rule keep their states after an edit (tests/conformance/spec/rules.md 2.3). Grafana
 * also resets them when a rule moves within its group, to another group or to another panel. That does not change
 * the alerts, so we keep the states.
 */
import { LabelSet } from '@tocsin/model';
import { isRecord } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import { EXPRESSION_SOURCE, type GrafanaAlertRule, type GrafanaQuery } from './rule.ts';

/** Returns 16 hexadecimal digits. `folder` is the path, which is a label of the alerts. */
export function stateFingerprint(rule: GrafanaAlertRule, folder: string): string {
  const { condition, data, execErrState, folderUid, forMs, labels, name, noDataState } = rule;
  const queries = data.map(effectOf).sort((a, b) => compareUtf8(a.refId, b.refId));
  const kept = [name, folderUid, folder, labels.json, condition, queries, forMs, noDataState, execErrState];
  const text = JSON.stringify([...kept, rule.notificationSettings], inOrder);
  return LabelSet.of([['rule', text]]).hash;
}

/** Leaves out what is only kept for the APIs. Fingerprints are stored, so a change here resets alerts at an upgrade. */
const effectOf = ({ dataSourceUid, model, queryType, range, refId }: GrafanaQuery): GrafanaQuery => ({
  refId,
  queryType,
  range: dataSourceUid === EXPRESSION_SOURCE ? { fromMs: 0, toMs: 0 } : range,
  dataSourceUid,
  model: { ...model, refId },
});

/** Queries are equal even if their fields are in a different order. */
const inOrder = (_key: string, value: unknown): unknown =>
  isRecord(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => compareUtf8(a, b))) : value;
