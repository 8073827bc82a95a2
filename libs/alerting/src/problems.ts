/**
 * @module alerting/problems
 *
 * Turns thousands of alerts into the few problems that people think in. A problem is a set of alerts with the same
 * group labels. Where routes group differently, the group with the most labels counts, since it says most about where
 * the trouble is.
 *
 * Alerts are added and removed one by one, and only the problems that have changed are summarised again.
 */
import type { WallMs } from '@tocsin/kernel';
import {
  isMarkedAsHeartbeat,
  msOf,
  type Alert,
  type Fingerprint,
  type LabelPair,
  type LabelSet,
} from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

/** The part of a group that identifies a problem. */
interface ProblemGroup {
  readonly labels: LabelSet;
}

/** All groups of an alert. Alerts in the same groups should share the array. */
type Groups<G> = readonly { readonly group: G }[];

export interface ProblemMember<G extends ProblemGroup = ProblemGroup> {
  /** May be replaced by an alert with the same start and annotations. */
  alert: Alert;
  readonly groups: Groups<G>;
  readonly inhibitedBy: Fingerprint | undefined;
  readonly isSilenced: boolean;
}

export interface Problem<G extends ProblemGroup = ProblemGroup> {
  /** Fingerprint of the group labels. */
  readonly key: string;
  readonly labels: LabelSet;
  /** The most urgent value of the label `severity`. */
  readonly severity: string;
  /** The rank of this severity. Lower is more urgent. */
  readonly rank: number;
  readonly firing: number;
  readonly inhibited: number;
  readonly silenced: number;
  /** Number of alerts, also in other problems, that its alerts inhibit. */
  readonly inhibits: number;
  /** When the first of its alerts began, including silenced and inhibited ones. */
  readonly since: WallMs;
  /** All groups that notify about its alerts. */
  readonly groups: readonly G[];
  /** The oldest of its firing alerts, or of all if none fires. It does not change when newer ones arrive. */
  readonly example: Alert;
  readonly members: ReadonlySet<ProblemMember<G>>;
}

type Rank = (severity: string) => number;
type Summary<G extends ProblemGroup> = Problem<G> & { inhibits: number };

interface Entry<G extends ProblemGroup> {
  readonly labels: LabelSet;
  readonly members: Set<ProblemMember<G>>;
  /** Undefined after a change. */
  summary: Summary<G> | undefined;
}

export class ProblemIndex<G extends ProblemGroup> {
  readonly #rank: Rank;
  readonly #entries = new Map<string, Entry<G>>();
  readonly #changed = new Set<Entry<G>>();
  /** Number of alerts that each source inhibits. */
  readonly #inhibitedBy = new Map<Fingerprint, number>();
  #sorted: readonly Summary<G>[] = [];

  constructor(rank: Rank) {
    this.#rank = rank;
  }

  /** Adds a member with 1, and removes it with -1. Alerts without a group belong to no problem. */
  count(member: ProblemMember<G>, change: 1 | -1): void {
    const labels = problemLabels(member.groups);
    if (labels === undefined) return;
    if (member.inhibitedBy !== undefined) addCount(this.#inhibitedBy, member.inhibitedBy, change);
    const entry = this.#entries.get(labels.fingerprint) ?? { labels, members: new Set(), summary: undefined };
    if (change === 1) entry.members.add(member);
    else entry.members.delete(member);
    if (entry.members.size === 0) this.#entries.delete(labels.fingerprint);
    else this.#entries.set(labels.fingerprint, entry);
    entry.summary = undefined;
    this.#changed.add(entry);
  }

  /**
   * Returns the problems, most urgent and oldest first; the same array if nothing has changed. `groupsOf` returns the
   * groups of an alert that inhibits others, which may be filtered out.
   */
  problems(groupsOf: (source: Fingerprint) => Groups<G>): readonly Problem<G>[] {
    if (this.#changed.size === 0) return this.#sorted;
    // The unchanged problems are in order already, which makes sorting quick.
    const problems = this.#sorted.filter((problem) => this.#entries.get(problem.key)?.summary === problem);
    for (const entry of this.#changed) {
      entry.summary = summaryOf(entry, this.#rank);
      if (entry.summary !== undefined) problems.push(entry.summary);
    }
    this.#changed.clear();
    for (const problem of problems) problem.inhibits = 0;
    for (const [source, count] of this.#inhibitedBy) {
      const problem = this.#entries.get(problemLabels(groupsOf(source))?.fingerprint ?? '')?.summary;
      if (problem !== undefined) problem.inhibits += count;
    }
    return (this.#sorted = problems.sort(
      (left, right) => left.rank - right.rank || left.since - right.since || compareUtf8(left.key, right.key),
    ));
  }
}

const NO_TROUBLE = /^(?:watchdog|dead-?man'?s-?(?:snitch|switch)|infoinhibitor)$/i;

/** Heartbeats report no trouble. They show that alerting works, or exist only to inhibit other alerts. */
export const isHeartbeatAlert = (labels: LabelSet): boolean =>
  isMarkedAsHeartbeat(labels) ||
  labels.get('severity') === 'none' ||
  NO_TROUBLE.test(labels.get('alertname') ?? '');

/** Removes a key whose count becomes 0. */
export function addCount<K>(counts: Map<K, number>, key: K, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}

export const isUnsuppressed = ({ inhibitedBy, isSilenced }: ProblemMember): boolean =>
  inhibitedBy === undefined && !isSilenced;

/** Returns the labels of the group that has most. Of equal ones, the first in the order of the routes counts. */
export function problemLabels(groups: Groups<ProblemGroup>): LabelSet | undefined {
  let most: LabelSet | undefined;
  for (const { group } of groups)
    if (most === undefined || group.labels.size > most.size) most = group.labels;
  return most;
}

function summaryOf<G extends ProblemGroup>(
  { labels, members }: Entry<G>,
  rank: Rank,
): Summary<G> | undefined {
  let [example] = members;
  if (example === undefined) return undefined;
  const counts = { firing: 0, inhibited: 0, silenced: 0 };
  const severities = new Set<string>();
  const groups = new Set<Groups<G>>();
  let since = Infinity;
  for (const member of members) {
    if (member.inhibitedBy !== undefined) counts.inhibited++;
    else if (member.isSilenced) counts.silenced++;
    else counts.firing++;
    since = Math.min(since, msOf(member.alert.startsAt));
    severities.add(member.alert.labels.get('severity') ?? '');
    groups.add(member.groups);
    if (isBetterExample(member, example)) example = member;
  }
  const [severity = ''] = [...severities].sort(
    (left, right) => rank(left) - rank(right) || compareUtf8(left, right),
  );
  return {
    key: labels.fingerprint,
    labels,
    severity,
    rank: rank(severity),
    inhibits: 0,
    since,
    groups: [...new Set([example.groups, ...groups].flat().map(({ group }) => group))],
    example: example.alert,
    members,
    ...counts,
  };
}

function isBetterExample(member: ProblemMember, known: ProblemMember): boolean {
  if (isUnsuppressed(member) !== isUnsuppressed(known)) return isUnsuppressed(member);
  const later = member.alert.startsAt.seconds - known.alert.startsAt.seconds;
  return later === 0 ? member.alert.labels.fingerprint < known.alert.labels.fingerprint : later < 0;
}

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

/** A problem that probably caused the others, and why it is thought so. */
interface LikelyCause<P> {
  readonly problem: P;
  readonly why: 'inhibits-others' | 'began-first';
}

/** A cause begins at least this long before its consequences. */
const CAUSE_LEAD_MS = 120_000;
/** Problems that began earlier than this before the others have nothing to do with them. */
const CAUSE_LEAD_MAX_MS = 3_600_000;

/**
 * Returns undefined if nothing points to a cause: a wrong hint costs more time than none.
 *
 * @param isCritical Whether a problem is of the most urgent kind.
 */
export function likelyCause<P extends Pick<Problem, 'firing' | 'inhibits' | 'since'>>(
  problems: readonly P[],
  isCritical: (problem: P) => boolean,
): LikelyCause<P> | undefined {
  const firing = problems.filter((problem) => problem.firing > 0);
  const [most] = firing
    .filter(({ inhibits }) => inhibits > 0)
    .sort((left, right) => right.inhibits - left.inhibits);
  if (most !== undefined) return { problem: most, why: 'inhibits-others' };
  const [first, ...others] = firing.filter(isCritical).toSorted((left, right) => left.since - right.since);
  const [next] = others;
  if (first === undefined || next === undefined) return undefined;
  const leadMs = next.since - first.since;
  return leadMs >= CAUSE_LEAD_MS && leadMs <= CAUSE_LEAD_MAX_MS
    ? { problem: first, why: 'began-first' }
    : undefined;
}
