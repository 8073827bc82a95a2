/**
 * Decides which state changes are recorded, and in which format, both like Grafana (tests/conformance/spec/rules.md 6.1,
 * 6.2).
 */
import type { HistoryEntry, WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import type { SchedulerSettings } from '../settings.ts';
import type { HistoryRule, Transition } from './state-history.ts';

/**
 * Skips changes that nobody is interested in: a normal instance that disappears, or that is normal again
 * after a pause or an edit.
 */
export function isRecorded({ current, previous }: Transition): boolean {
  if (previous === current) return false;
  if (previous === 'Normal' && current === 'Normal (MissingSeries)') return false;
  return !(current === 'Normal' && (previous === 'Normal (Paused)' || previous === 'Normal (Updated)'));
}

export function historyEntry(
  { orgId, replica, tenant }: Pick<SchedulerSettings, 'orgId' | 'replica' | 'tenant'>,
  rule: HistoryRule,
  at: WallMs,
  transition: Transition,
): HistoryEntry {
  const { current, error, previous } = transition;
  const labels = publicLabels(transition.labels);
  const { fingerprint } = labels;
  const named = Object.fromEntries(labels.pairs);
  return {
    tenant,
    at,
    ruleUid: rule.uid,
    fingerprint,
    previous,
    current,
    dashboardUid: rule.dashboardUid,
    panelId: rule.panelId,
    labels: named,
    scheduler: replica,
    stream: JSON.stringify({
      from: 'state-history',
      orgID: String(orgId),
      group: rule.group,
      folderUID: rule.folderUid,
    }),
    line: JSON.stringify({
      schemaVersion: 1,
      previous,
      current,
      ...(error === '' ? {} : { error }),
      values: /^(Error|NoData)/.test(current) ? {} : valuesJson(transition.values),
      condition: rule.condition,
      dashboardUID: rule.dashboardUid,
      panelID: rule.panelId,
      fingerprint,
      ruleTitle: rule.title,
      // Our rules have no numeric IDs.
      ruleID: 0,
      ruleUID: rule.uid,
      labels: named,
    }),
  };
}

/** Leaves out internal labels. */
export const publicLabels = (labels: LabelSet): LabelSet =>
  labels.filter((name) => !name.startsWith('__') && !name.endsWith('__'));

/** JSON cannot represent NaN and infinity. They are written as strings, like in Go. */
export const valuesJson = (
  values: Readonly<Record<string, number>>,
): Readonly<Record<string, number | string>> =>
  Object.fromEntries(Object.entries(values).map(([refId, value]) => [refId, numberJson(value)]));

const numberJson = (value: number): number | string =>
  Number.isFinite(value) ? value : Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
