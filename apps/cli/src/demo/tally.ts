/**
 * Counts the messages of the demo, and finds duplicates and losses.
 *
 * A lost message leaves no trace at the webhook, and Tocsin's own records cannot prove that Tocsin works. But the
 * shop knows what was broken and when. So each receiver's latest message about a problem is compared with the
 * truth. While they differ, a message is waiting. If they differ for longer than `DUE_MS`, it is lost, unless it
 * arrives after all; then it was late. A problem that ends sooner needs no message, as with `group_wait`.
 */

export const DUE_MS = 60_000;

export interface Message {
  readonly atMs: number;
  readonly receiver: string;
  readonly groupKey: string;
  /** The header Idempotency-Key. */
  readonly id: string;
  /** The name of the alert and its service, such as `HighErrorRate gateway`. */
  readonly problem: string;
  /** The number of firing alerts in the message. */
  readonly firing: number;
  /** This is equal for messages with the same alerts in the same states. */
  readonly content: string;
  /** Says why the message may look like the one before. It is empty for an ordinary message. */
  readonly kind: '' | 'repeat' | 'escalation' | 'by hand';
  /** The receiver was broken on purpose and answered with an error. */
  readonly isRefused: boolean;
}

export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** What one receiver must learn about one problem. */
export interface Expectation {
  readonly problem: string;
  readonly receiver: string;
  /** How many alerts really fired from when on. The first change is at the start of the demo. */
  readonly changes: readonly { readonly atMs: number; readonly firing: number }[];
  /** No message is due during a silence. */
  readonly silences: readonly Period[];
}

export type Outcome = 'waiting' | 'refused' | 'late' | 'lost';

export interface Tally {
  /** The messages that receivers accepted since the start. */
  readonly messages: number;
  readonly duplicates: readonly Message[];
  /** The messages that have not arrived in time, or not yet. */
  readonly missing: readonly { readonly outcome: Outcome; readonly expectation: Expectation }[];
}

/** `messages` are in the order of arrival. Those before `startMs` are from earlier runs and are not counted. */
export function tally(
  messages: readonly Message[],
  expectations: readonly Expectation[],
  startMs: number,
  nowMs: number,
): Tally {
  const accepted = messages.filter(({ isRefused }) => !isRefused);
  const isOfThisRun = ({ atMs }: Message): boolean => atMs >= startMs;
  return {
    messages: accepted.filter(isOfThisRun).length,
    duplicates: duplicatesIn(accepted).filter(isOfThisRun),
    missing: expectations.flatMap((expectation) =>
      outcomesOf(expectation, messages, startMs, nowMs).map((outcome) => ({ outcome, expectation })),
    ),
  };
}

export const conversationOf = ({ receiver, groupKey }: Message): string => `${receiver}\n${groupKey}`;

/** Two replicas may give the same message different IDs, so the content is compared, too. */
function duplicatesIn(accepted: readonly Message[]): readonly Message[] {
  const ids = new Set<string>();
  const latest = new Map<string, string>();
  return accepted.filter((message) => {
    const { id, kind, content } = message;
    if (kind === 'by hand') return false;
    const isSame = kind !== 'repeat' && latest.get(conversationOf(message)) === content;
    const isDuplicate = isSame || (id !== '' && ids.has(id));
    ids.add(id);
    latest.set(conversationOf(message), content);
    return isDuplicate;
  });
}

function outcomesOf(
  { problem, receiver, changes, silences }: Expectation,
  messages: readonly Message[],
  startMs: number,
  nowMs: number,
): readonly Outcome[] {
  const own = messages.filter((each) => each.problem === problem && each.receiver === receiver);
  const outcomes: Outcome[] = [];
  let truth = 0;
  let known = 0;
  let gap: { readonly sinceMs: number; readonly isRefused: boolean } | undefined;
  const outcomeAt = (atMs: number): Outcome | undefined => {
    if (gap === undefined) return undefined;
    const sinceMs = afterSilences(gap.sinceMs, silences);
    if (atMs > sinceMs + DUE_MS) return 'lost';
    if (gap.isRefused) return 'refused';
    return atMs >= sinceMs ? 'waiting' : undefined;
  };
  for (const event of [...changes, ...own].sort((a, b) => a.atMs - b.atMs)) {
    const outcome = outcomeAt(event.atMs);
    if (!('isRefused' in event)) {
      if (outcome === 'lost' || outcome === 'refused') outcomes.push(outcome);
      truth = event.firing;
      gap = undefined;
    } else if (event.isRefused) {
      // Tocsin must keep trying, so each attempt starts the time again.
      if (gap !== undefined && event.firing === truth) gap = { sinceMs: event.atMs, isRefused: true };
    } else {
      known = event.firing;
      if (known === truth && outcome === 'lost') outcomes.push('late');
    }
    if (known === truth) gap = undefined;
    else if (event.atMs >= startMs) gap ??= { sinceMs: event.atMs, isRefused: false };
  }
  const open = outcomeAt(nowMs);
  return open === undefined ? outcomes : [...outcomes, open];
}

/** A silence that begins before a message is overdue postpones it. */
const afterSilences = (sinceMs: number, silences: readonly Period[]): number =>
  silences
    .toSorted((a, b) => a.fromMs - b.fromMs)
    .reduce((at, { fromMs, untilMs }) => (fromMs <= at + DUE_MS ? Math.max(at, untilMs) : at), sinceMs);
