/**
 * @module alertmanager-features/common/problems
 *
 * Turns thousands of alerts into the few problems that people think in. `problem-key.ts` says what a problem is.
 *
 * Alerts are added and removed one by one, and only the problems that have changed are summarised again.
 */
import { append, type WallMs } from '@tocsin/kernel';
import { msOf, type Alert, type Fingerprint, type LabelPair, type LabelSet } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { problemOf, type AlertGroups, type ProblemGroup } from './problem-key.ts';

export interface ProblemMember<G extends ProblemGroup = ProblemGroup> {
  /** May be replaced by an alert with the same start and annotations. */
  alert: Alert;
  readonly groups: AlertGroups<G>;
  readonly inhibitedBy: Fingerprint | undefined;
  readonly isSilenced: boolean;
}

interface Inhibition {
  readonly source: Alert;
  readonly targets: ReadonlySet<ProblemMember>;
}

export interface Problem<G extends ProblemGroup = ProblemGroup> {
  readonly key: string;
  readonly labels: LabelSet;
  /** The most severe of its firing alerts, and of those the newest. If none fires, all alerts count. */
  readonly example: Alert;
  /** The label `severity` of the example. */
  readonly severity: string;
  /** The rank of this severity. Lower is more urgent. */
  readonly rank: number;
  /** When the example began. */
  readonly since: WallMs;
  /** When the first of its alerts began, including silenced and inhibited ones. */
  readonly firstSince: WallMs;
  readonly firing: number;
  readonly inhibited: number;
  readonly silenced: number;
  /** Number of alerts, also in other problems, that its alerts inhibit. */
  readonly inhibits: number;
  readonly inhibitions: readonly Inhibition[];
  /** Its firing alerts, or all if none fires, by the groups that notify about them. */
  readonly routed: ReadonlyMap<AlertGroups<G>, readonly LabelSet[]>;
  readonly members: ReadonlySet<ProblemMember<G>>;
}

type SeverityRank = (severity: string) => number;
type Summary<G extends ProblemGroup> = Problem<G> & { inhibits: number; inhibitions: readonly Inhibition[] };

interface Entry<G extends ProblemGroup> {
  readonly key: string;
  readonly labels: LabelSet;
  readonly members: Set<ProblemMember<G>>;
  /** Undefined after a change. */
  summary: Summary<G> | undefined;
}

const NO_INHIBITIONS: readonly Inhibition[] = [];

export class ProblemIndex<G extends ProblemGroup> {
  readonly #rank: SeverityRank;
  readonly #groupBy: string;
  readonly #entries = new Map<string, Entry<G>>();
  readonly #changed = new Set<Entry<G>>();
  /** The alerts that each source inhibits. */
  readonly #inhibitedBy = new Map<Fingerprint, Set<ProblemMember>>();
  #sorted: readonly Summary<G>[] = [];

  /** The label `groupBy` replaces the group labels. */
  constructor(rank: SeverityRank, groupBy = '') {
    this.#rank = rank;
    this.#groupBy = groupBy;
  }

  /** Adds a member with 1, and removes it with -1. Returns false for a heartbeat, which belongs to no problem. */
  count(member: ProblemMember<G>, change: 1 | -1): boolean {
    const problem = problemOf(member.alert.labels, member.groups, this.#groupBy);
    if (problem === undefined) return false;
    const { key, labels } = problem;
    const entry = this.#entries.get(key) ?? { key, labels, members: new Set(), summary: undefined };
    if (change === 1) entry.members.add(member);
    else entry.members.delete(member);
    if (entry.members.size === 0) this.#entries.delete(key);
    else this.#entries.set(key, entry);
    entry.summary = undefined;
    this.#changed.add(entry);
    if (member.inhibitedBy !== undefined) {
      const targets = this.#inhibitedBy.get(member.inhibitedBy) ?? new Set();
      if (change === 1) this.#inhibitedBy.set(member.inhibitedBy, targets.add(member));
      else if (targets.delete(member) && targets.size === 0) this.#inhibitedBy.delete(member.inhibitedBy);
    }
    return true;
  }

  /**
   * Returns the problems, most urgent and newest first; the same array if nothing has changed. `memberOf` returns an
   * alert that inhibits others, unless it is filtered out.
   */
  problems(memberOf: (source: Fingerprint) => ProblemMember | undefined): readonly Problem<G>[] {
    if (this.#changed.size === 0) return this.#sorted;
    // The unchanged problems are in order already, which makes sorting quick.
    const problems = this.#sorted.filter((problem) => this.#entries.get(problem.key)?.summary === problem);
    for (const entry of this.#changed) {
      entry.summary = summaryOf(entry, this.#rank);
      if (entry.summary !== undefined) problems.push(entry.summary);
    }
    this.#changed.clear();
    const inhibitions = this.#inhibitions(memberOf);
    for (const problem of problems) {
      problem.inhibitions = inhibitions.get(problem.key) ?? NO_INHIBITIONS;
      problem.inhibits = problem.inhibitions.reduce((sum, { targets }) => sum + targets.size, 0);
    }
    return (this.#sorted = problems.sort(
      (left, right) =>
        left.rank - right.rank ||
        right.since - left.since ||
        compareUtf8(left.example.labels.fingerprint, right.example.labels.fingerprint),
    ));
  }

  /** The keys are those of the problems that inhibit. */
  #inhibitions(
    memberOf: (source: Fingerprint) => ProblemMember | undefined,
  ): ReadonlyMap<string, readonly Inhibition[]> {
    const found = new Map<string, Inhibition[]>();
    for (const [fingerprint, targets] of this.#inhibitedBy) {
      const source = memberOf(fingerprint);
      const key = source && problemOf(source.alert.labels, source.groups, this.#groupBy)?.key;
      if (source !== undefined && key !== undefined) append(found, key, { source: source.alert, targets });
    }
    return found;
  }
}

/** Removes a key whose count becomes 0. */
export function addCount<K>(counts: Map<K, number>, key: K, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

export const isUnsuppressed = ({ inhibitedBy, isSilenced }: ProblemMember): boolean =>
  inhibitedBy === undefined && !isSilenced;

function summaryOf<G extends ProblemGroup>(
  { key, labels, members }: Entry<G>,
  rank: SeverityRank,
): Summary<G> | undefined {
  const all = [...members];
  const firing = all.filter(isUnsuppressed);
  const shown = firing.length > 0 ? firing : all;
  if (shown.length === 0) return undefined;
  const example = shown
    .map(({ alert }) => alert)
    .reduce((best, alert) => (compareUrgency(alert, best, rank) < 0 ? alert : best));
  const routed = new Map<AlertGroups<G>, LabelSet[]>();
  for (const { alert, groups } of shown) append(routed, groups, alert.labels);
  const inhibited = all.filter(({ inhibitedBy }) => inhibitedBy !== undefined).length;
  return {
    key,
    labels,
    example,
    severity: severityOf(example),
    rank: rank(severityOf(example)),
    since: startOf(example),
    firstSince: all.reduce((first, { alert }) => Math.min(first, startOf(alert)), Infinity),
    firing: firing.length,
    inhibited,
    silenced: all.length - firing.length - inhibited,
    inhibits: 0,
    inhibitions: NO_INHIBITIONS,
    routed,
    members,
  };
}

export const severityOf = ({ labels }: Alert): string => labels.get('severity') ?? '';

/** An alert that was posted with an end but without a start begins at its end, as in Alertmanager. */
export const startOf = ({ startsAt, updatedAt }: Alert): WallMs => Math.min(msOf(startsAt), msOf(updatedAt));

/** The more severe alert comes first, and then the newer one. */
export const compareUrgency = (left: Alert, right: Alert, rank: SeverityRank): number =>
  (severityOf(left) === severityOf(right) ? 0 : rank(severityOf(left)) - rank(severityOf(right))) ||
  startOf(right) - startOf(left) ||
  compareUtf8(left.labels.fingerprint, right.labels.fingerprint);

interface CommonParts {
  readonly commonLabels: readonly LabelPair[];
  readonly commonAnnotations: readonly LabelPair[];
  /** Names of the labels that differ between the alerts. */
  readonly differing: readonly string[];
}

const knownParts = new WeakMap<Problem, CommonParts>();

/** Returns what all alerts of a problem have in common. This costs more than the rest, and few problems are shown. */
export function commonPartsOf(problem: Problem): CommonParts {
  const known = knownParts.get(problem);
  if (known !== undefined) return known;
  const alerts = [...problem.members].map(({ alert }) => alert);
  const commonLabels = problem.example.labels.pairs.filter(([name, value]) =>
    alerts.every(({ labels }) => labels.get(name) === value),
  );
  const commonAnnotations = problem.example.annotations.pairs.filter((pair) => {
    // Annotations are held as JSON, and reading one of them would parse all.
    const text = pair.map((each) => JSON.stringify(each)).join(':');
    return alerts.every(({ annotations }) => annotations.json.includes(text));
  });
  const differing = new Set([...new Set(alerts.map(({ labels }) => labels.names))].flat());
  for (const [name] of commonLabels) differing.delete(name);
  const parts = { commonLabels, commonAnnotations, differing: [...differing].sort(compareUtf8) };
  knownParts.set(problem, parts);
  return parts;
}
