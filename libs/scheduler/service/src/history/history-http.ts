/**
 * Returns the state history in the format of Grafana, so that its pages and tools can read it
 * (tests/conformance/spec/rules.md 6.3), and the last evaluations of each instance.
 */
import { AppError, findEntries } from '@tocsin/kernel';
import type { AppendOnlyStore, EntryQuery, HistoryRecord, HttpRequest, WallMs } from '@tocsin/kernel';
import { formatNanos, instantOf } from '@tocsin/model';
import type { Fingerprint, LabelSet, Tenant } from '@tocsin/model';
import type { LabelTest } from '../access/visible-rules.ts';
import { publicLabels, valuesJson } from './history-record.ts';
import type { RecentEvaluations } from './recent-evaluations.ts';
import type { Transition } from './state-history.ts';

const DEFAULT_RANGE_MS = 6 * 3_600_000;
const ENTRIES_DEFAULT = 1_000;
const ENTRIES_MAX = 5_000;
const INSTANCES_MAX = 1_000;

/** Rejects with AppError `invalid`, which names the parameter, or with an error of the store. */
export async function historyJson(
  query: HttpRequest['query'],
  store: AppendOnlyStore<'rule-history'>,
  tenant: Tenant,
  now: WallMs,
  isVisible?: LabelTest,
): Promise<string> {
  const asked = parseHistoryQuery(query, tenant, now);
  if (isVisible === undefined) return frame(await findEntries(store, 'rule-history', asked));
  const records = await findEntries(store, 'rule-history', { ...asked, limit: ENTRIES_MAX });
  return frame(records.filter((record) => isVisible(labelsOf(record))).slice(0, asked.limit));
}

const labelsOf = ({ line }: HistoryRecord): ReadonlyMap<string, string> =>
  new Map(Object.entries((JSON.parse(line) as { readonly labels: Record<string, string> }).labels));

/** Throws AppError `invalid`, which names the parameter. */
function parseHistoryQuery(
  query: HttpRequest['query'],
  tenant: Tenant,
  now: WallMs,
): EntryQuery<'rule-history'> {
  const given = parametersOf(query);
  const seconds = (name: string, otherwise: WallMs): WallMs => {
    const value = wholeNumber(name, given.get(name));
    return value === undefined ? otherwise : value * 1000;
  };
  const to = seconds('to', now);
  const from = seconds('from', to - DEFAULT_RANGE_MS);
  if (from > to) throw AppError.invalid(`parameter "from": ${from / 1000} is after "to", ${to / 1000}`);
  const limit = wholeNumber('limit', given.get('limit')) ?? 0;
  const panelId = wholeNumber('panelID', given.get('panelid')) ?? 0;
  return {
    tenant,
    from,
    to,
    limit: limit === 0 ? ENTRIES_DEFAULT : Math.min(limit, ENTRIES_MAX),
    labels: labelsAskedFor(query),
    ruleUid: given.get('ruleuid'),
    previous: given.get('previous'),
    current: given.get('current'),
    dashboardUid: given.get('dashboarduid'),
    panelId: panelId === 0 ? undefined : panelId,
  };
}

/** Returns a data frame. `line` and `labels` already are JSON. */
function frame(records: readonly HistoryRecord[]): string {
  const json = { name: 'line', type: 'other', typeInfo: { frame: 'json.RawMessage' } };
  const schema = {
    name: 'states',
    fields: [
      { name: 'time', type: 'time', typeInfo: { frame: 'time.Time' } },
      json,
      { ...json, name: 'labels' },
    ],
  };
  const column = (of: (record: HistoryRecord) => string): string => `[${records.map(of).join(',')}]`;
  const columns = [
    column(({ at }) => String(at)),
    column(({ line, schedulers }) => `${line.slice(0, -1)},"schedulers":${JSON.stringify(schedulers)}}`),
    column(({ stream }) => stream),
  ];
  return `{"schema":${JSON.stringify(schema)},"data":{"values":[${columns.join(',')}]}}`;
}

interface SeenInstance {
  readonly labels: LabelSet;
  readonly evaluations: unknown[];
}

/** Returns the last evaluations of each instance, newest first. */
export function evaluationsJson(
  query: HttpRequest['query'],
  recent: RecentEvaluations,
  isVisible?: LabelTest,
): string {
  const ruleUid = parametersOf(query).get('ruleuid');
  const labels = labelsAskedFor(query);
  const instances: unknown[] = [];
  for (const { evaluations, rule } of recent.rules) {
    if (ruleUid !== undefined && rule.uid !== ruleUid) continue;
    const seen = new Map<Fingerprint, SeenInstance>();
    for (const { at, transitions } of evaluations.toReversed()) {
      for (const transition of transitions) {
        if (!labels.every(([name, value]) => transition.labels.get(name) === value)) continue;
        if (isVisible?.(transition.labels) === false) continue;
        const { fingerprint } = transition.labels;
        let instance = seen.get(fingerprint);
        if (instance === undefined) {
          if (instances.length + seen.size >= INSTANCES_MAX) continue;
          seen.set(fingerprint, (instance = { labels: transition.labels, evaluations: [] }));
        }
        instance.evaluations.push(evaluationJson(at, transition));
      }
    }
    for (const instance of seen.values()) {
      instances.push({
        ruleUID: rule.uid,
        ruleTitle: rule.title,
        group: rule.group,
        folder: rule.folder,
        condition: rule.condition,
        labels: Object.fromEntries(publicLabels(instance.labels).pairs),
        evaluations: instance.evaluations,
      });
    }
  }
  return JSON.stringify({ status: 'success', data: { instances } });
}

const evaluationJson = (at: WallMs, { current, error, previous, values }: Transition): unknown => ({
  time: formatNanos(instantOf(at)),
  previous,
  state: current,
  values: valuesJson(values),
  ...(error === '' ? {} : { error }),
});

/** Names are converted to lower case, because Grafana uses `ruleUID` but documents `ruleUid`. */
const parametersOf = (query: HttpRequest['query']): ReadonlyMap<string, string> =>
  new Map(query.filter(([, value]) => value !== '').map(([name, value]) => [name.toLowerCase(), value]));

const LABEL = 'labels_';
const labelsAskedFor = (query: HttpRequest['query']): HttpRequest['query'] =>
  query.flatMap(([name, value]) =>
    name.startsWith(LABEL) ? [[name.slice(LABEL.length), value] as const] : [],
  );

function wholeNumber(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw AppError.invalid(`parameter "${name}" is "${text}", expected a whole number`);
}
