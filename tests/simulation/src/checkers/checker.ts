import type { Fault } from '../faults.ts';
import type { Universe } from '../world/universe.ts';
import type { Trouble } from '../workload.ts';

/** What a check claims. The numbered lines are those of the guarantee. */
export type Claim =
  | 'line 2 (notified)'
  | 'line 3 (turn)'
  | 'line 4 (sending peer)'
  | 'line 5 (takeover)'
  | 'line 6 (reminders)'
  | 'line 7 (once)'
  | 'line 8 (duplicates)'
  | 'line 9 (truth)'
  | 'line 10 (timeouts)'
  | 'keeps notifying'
  | 'one message per flush'
  | 'replicas converge'
  | 'silences hold'
  | 'inhibitions hold'
  | 'queues stay short'
  | 'duplicates are counted'
  | 'problems show the truth'
  | 'traffic calms down'
  | 'escalations are true'
  | 'resends bring no old news'
  | 'ends are delayed'
  | 'remedies delay no page'
  | 'no feature throws'
  | 'same seed, same trace'
  | 'cells keep their promise'
  | 'one owner per epoch';

export interface Violation {
  readonly claim: Claim;
  readonly at: number;
  readonly what: string;
}

export interface PlannedSilence {
  readonly at: number;
  readonly until: number;
  /** The alertmanager that creates it. */
  readonly node: string;
  readonly instance: string;
  /** Time of the answer. */
  answeredAt?: number;
  /** The alertmanager that expires it at `until`. If missing, it ends by itself. */
  readonly expiredAt?: string;
  /** Time of the answer to that request. */
  endedAt?: number;
}

/** Everything that checkers can use from a run. */
export interface Evidence {
  readonly universe: Universe;
  readonly troubles: readonly Trouble[];
  readonly faults: readonly Fault[];
  readonly silences: readonly PlannedSilence[];
  /** Added to the time until a silence holds, because of the faults in the scenario. */
  readonly slackMs: number;
  readonly lengthMs: number;
}

export type Checker = (evidence: Evidence) => readonly Violation[] | Promise<readonly Violation[]>;

/** An end during a silence is not sent, so the sink cannot see that a new episode began within [since, at]. */
export const hasFiredAgainUnseen = (
  { silences, troubles }: Evidence,
  alert: string,
  since: number,
  at: number,
): boolean =>
  troubles.some(
    ({ fingerprint, instance, from }) =>
      fingerprint === alert &&
      since <= from &&
      from <= at &&
      silences.some((each) => each.instance === instance && each.at < from && each.until > since),
  );

/** Returns how long faults lasted within [from, until). Overlapping faults count once. */
export function faultyMs(faults: readonly Fault[], from: number, until: number): number {
  const spans = faults
    .map((fault) => [Math.max(from, fault.at), Math.min(until, fault.until)] as const)
    .filter(([start, end]) => start < end)
    .toSorted(([left], [right]) => left - right);
  let total = 0;
  let reached = from;
  for (const [start, end] of spans) {
    total += Math.max(0, end - Math.max(start, reached));
    reached = Math.max(reached, end);
  }
  return total;
}
