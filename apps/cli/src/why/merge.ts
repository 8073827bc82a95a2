/** Combines the answers of several replicas. Each knows only its own decisions and the log entries of its peers. */
import type { Explanation, StoryItem, Verdict } from '@tocsin/api';

export interface ReplicaAnswer {
  readonly url: string;
  readonly explanation: Explanation;
}

export interface ReplicaSilence {
  readonly url: string;
  /** Why the replica did not answer. */
  readonly error: string;
}

export interface MergedStory {
  readonly verdict: Verdict;
  /** The summary of the replica that knows most, then where others differ. */
  readonly summary: readonly string[];
  readonly answers: readonly ReplicaAnswer[];
  readonly unanswered: readonly ReplicaSilence[];
  /** The events of all replicas, oldest first. */
  readonly story: readonly StoryItem[];
}

/** The answer for matchers that select several alerts. */
export interface MergedStories {
  readonly alerts: readonly MergedStory[];
  /** The number of further alerts that match. */
  readonly leftOut: number;
  readonly unanswered: readonly ReplicaSilence[];
}

export type Several = NonNullable<Explanation['matches']>;

const ALERTS_MAX = 20;

/** Returns the alerts that the replicas have found, or undefined if it is only one. Each may have found others. */
export function severalOf({ answers }: MergedStory): Several | undefined {
  const found = answers
    .map(({ explanation }) => explanation)
    .filter(({ alert, matches }) => alert.state !== 'unknown' || matches !== undefined)
    .map(({ alert, matches }) => matches ?? { total: 1, fingerprints: [alert.fingerprint] })
    .sort((left, right) => right.total - left.total);
  const all = [...new Set(found.flatMap(({ fingerprints }) => fingerprints))];
  const total = Math.max(all.length, found[0]?.total ?? 0);
  return total > 1 ? { total, fingerprints: all.slice(0, ALERTS_MAX) } : undefined;
}

/** The replica that sent the notification knows most. One that never received the alert knows least. */
const RANK: Readonly<Record<Verdict, number>> = {
  notified: 1,
  'partly-notified': 2,
  retrying: 3,
  failed: 4,
  suppressed: 5,
  'not-wanted': 6,
  'resolved-untold': 7,
  waiting: 8,
  'no-group': 9,
  'not-reached': 10,
  rejected: 11,
  unknown: 12,
  'not-received': 13,
};

/** `answers`: at least one. */
export function mergeStories(
  answers: readonly ReplicaAnswer[],
  unanswered: readonly ReplicaSilence[],
): MergedStory {
  const ordered = answers.toSorted((left, right) => rankOf(left.explanation) - rankOf(right.explanation));
  const [best, ...others] = ordered.map(({ explanation }) => explanation);
  if (best === undefined) throw new Error('no replica has answered');
  return {
    verdict: best.verdict,
    summary: [...best.summary, ...others.flatMap((other) => difference(best, other)), ...missing(ordered)],
    answers: ordered,
    unanswered,
    story: mergedStory(ordered),
  };
}

const rankOf = (explanation: Explanation): number =>
  explanation.verdict === 'notified' && isSender(explanation) ? 0 : RANK[explanation.verdict];

const isSender = ({ groups, story }: Explanation): boolean =>
  groups.some(({ integrations }) => integrations.some(({ entry }) => entry?.writtenBy === 'own')) ||
  story.some(({ type }) => type === 'delivered');

/** Where the answer of another replica differs, unless it only left the notification to a peer. */
function difference(best: Explanation, other: Explanation): readonly string[] {
  const [answer = ''] = other.summary;
  const isSame = other.verdict === best.verdict || other.verdict === 'not-received';
  return isSame ? [] : [`Replica ${other.replica} says: ${answer}`];
}

/** A replica that did not receive the alert cannot notify if the others fail. */
function missing(answers: readonly ReplicaAnswer[]): readonly string[] {
  const without = answers.filter(({ explanation }) => explanation.verdict === 'not-received');
  if (without.length === 0 || without.length === answers.length) return [];
  const names = without.map(({ explanation }) => explanation.replica).join(', ');
  return [`Not received by ${names}: senders must send each alert to every replica.`];
}

function mergedStory(answers: readonly ReplicaAnswer[]): readonly StoryItem[] {
  const seen = new Set<string>();
  return answers
    .flatMap(({ explanation }) => explanation.story)
    .filter(({ at, type, text }) => {
      // Silences begin and end on all replicas at the same time.
      if (!type.startsWith('silence-')) return true;
      const id = `${at} ${type} ${text}`;
      if (seen.has(id)) return false;
      seen.add(id);
      return true;
    })
    .sort((left, right) => Date.parse(left.at) - Date.parse(right.at));
}
