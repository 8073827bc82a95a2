/** Decides what the list of problems shows, and where. */
import type { ProblemPage, ShownProblem } from '@tocsin/api';
import { counted } from './words.ts';

export const nameOf = ({ commonLabels, labels }: Pick<ShownProblem, 'commonLabels' | 'labels'>): string =>
  (labels['alertname'] ?? commonLabels['alertname'] ?? 'Several alerts') || 'No name';

/** Labels that say most about the place, by importance, if the group labels say nothing. */
const PLACES = ['service', 'job', 'instance', 'namespace', 'cluster'] as const;

/** `orders-db · eu-1`: the group labels, from the smallest place to the largest. */
export function whereOf({ commonLabels, labels }: Pick<ShownProblem, 'commonLabels' | 'labels'>): string {
  const given = Object.entries(labels).filter(([name]) => name !== 'alertname' && name !== 'severity');
  const sizeOf = (name: string): number =>
    Number(/cluster|region|datacenter|zone/.test(name)) - Number(/^(?:instance|pod|host|node)$/.test(name));
  const sorted = given
    .sort(([left], [right]) => sizeOf(left) - sizeOf(right))
    .map(([name, value]) => value || `no ${name}`);
  if (sorted.length > 0) return sorted.join(' · ');
  return PLACES.flatMap((name) => commonLabels[name] ?? [])
    .slice(0, 2)
    .join(' · ');
}

interface Lead {
  readonly kind: 'Likely cause' | 'Most urgent';
  readonly problem: ShownProblem;
}

/** Returns the problem to look at first, or undefined if none fires. */
export function leadOf({ cause, mostUrgent }: ProblemPage): Lead | undefined {
  if (cause !== null) return { kind: 'Likely cause', problem: cause.problem };
  return mostUrgent && { kind: 'Most urgent', problem: mostUrgent };
}

const unfolded = ({ folded: _others, ...problem }: ShownProblem): ShownProblem => problem;

/** Says why a list is empty, and what it does not contain. */
export function notesOf(
  {
    counts,
    problems,
  }: {
    readonly counts: Pick<ProblemPage['counts'], 'heartbeats' | 'problems'>;
    readonly problems: readonly Pick<ShownProblem, 'folded'>[];
  },
  shown: number,
): readonly string[] {
  const inFolds = problems.reduce((sum, { folded }) => sum + (folded?.problems ?? 0), 0);
  const rest = counts.problems - problems.length - inFolds;
  const others = counted(rest, 'more problem');
  return [
    ...(shown === 0 && !counts.heartbeats ? ['Nothing that fires matches this filter.'] : []),
    ...(shown === 0 && counts.heartbeats
      ? [
          'Heartbeats, such as Watchdog and alerts with the severity "none", are not listed. Nothing else that fires matches.',
        ]
      : []),
    ...(rest > 0 ? [`${others} not shown. Filter to see more.`] : []),
  ];
}

export interface Row {
  /** Key of the problem, or `fold:` and the name that its problems share. */
  readonly key: string;
  readonly problems: readonly [ShownProblem, ...ShownProblem[]];
}

export const isFolded = ({ key }: Row): boolean => key.startsWith('fold:');

/** The problems of a row have the same urgency, so the newest that fires gives it summary and age. */
export const newestOf = ({ problems }: Row): ShownProblem =>
  problems.reduce((best, each) =>
    (Math.sign(each.firing) - Math.sign(best.firing) || Number(each.since > best.since)) > 0 ? each : best,
  );

/** More problems than this with the same name and severity become one row. */
const FOLD_ABOVE = 5;

/** `open` are the keys of rows that the reader has unfolded. Their problems follow them. */
export function rowsOf(
  problems: readonly ShownProblem[],
  open: ReadonlySet<string>,
  mayFold = true,
): readonly Row[] {
  const sameName = new Map<string, [ShownProblem, ...ShownProblem[]]>();
  const keyOf = (problem: ShownProblem): string => `fold:${nameOf(problem)}:${problem.urgency}`;
  for (const problem of problems) {
    const known = sameName.get(keyOf(problem));
    if (known === undefined) sameName.set(keyOf(problem), [problem]);
    else known.push(problem);
  }
  return problems.flatMap((problem): Row[] => {
    const key = keyOf(problem);
    const same = sameName.get(key) ?? [problem];
    const row: Row = { key: problem.key, problems: [problem] };
    if (!mayFold || (same.length <= FOLD_ABOVE && same.every((each) => each.folded === undefined)))
      return [row];
    if (same[0] !== problem) return [];
    const folded: Row = { key, problems: same };
    return open.has(key)
      ? [folded, ...same.map((each): Row => ({ key: each.key, problems: [unfolded(each)] }))]
      : [folded];
  });
}

export interface Frozen {
  readonly problems: readonly ShownProblem[];
  /**
   * Keys of problems that are no longer in the list, and are only still shown so that no row moves. They may have ended,
   * or be silenced, inhibited, or too far down.
   */
  readonly gone: ReadonlySet<string>;
  /** Number of new problems that are not shown yet. */
  readonly waiting: number;
}

/** Updates the problems in place while the reader points at one of them. */
export function frozen(shown: readonly ShownProblem[], latest: readonly ShownProblem[]): Frozen {
  const byKey = new Map(latest.map((problem) => [problem.key, problem]));
  const known = new Set(shown.map(({ key }) => key));
  return {
    problems: shown.map((problem) => byKey.get(problem.key) ?? problem),
    gone: new Set([...known].filter((key) => !byKey.has(key))),
    waiting: latest.filter(({ key }) => !known.has(key)).length,
  };
}

/** Annotations and labels may contain anything, so only web addresses become links. */
export function linkOf(
  annotations: Readonly<Record<string, string>>,
  names: readonly string[],
): string | undefined {
  return names.map((name) => annotations[name] ?? '').find((text) => /^https?:\/\/\S+$/i.test(text));
}
export const RUNBOOKS = ['runbook_url', 'runbook', 'runbookUrl'] as const;
export const DASHBOARDS = ['dashboard_url', 'dashboard', 'dashboardUrl', 'grafana'] as const;

/** `404 channel_not_found`: the end of an error says most; its tooltip shows all of it. */
export function shortError(error: string, statusCode: number): string {
  const parts = error.split(/:\s+/).filter((part) => part.trim() !== '');
  const end = (parts.at(-1) ?? '').trim();
  const text = end.length > 60 ? `${end.slice(0, 59)}…` : end;
  return statusCode === 0 || text.includes(String(statusCode)) ? text : `${statusCode} ${text}`;
}
