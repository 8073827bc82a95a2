import type { Fault } from '../faults.ts';
import type { Universe } from '../world/universe.ts';
import type { Trouble } from '../workload.ts';

export type Claim =
  | 'C1'
  | 'C2'
  | 'C3'
  | 'C4'
  | 'C5'
  | 'C6'
  | 'C7'
  | 'C8'
  | 'C9'
  | 'C10'
  | 'C11'
  | 'C12'
  | 'C13'
  | 'C14'
  | 'C15'
  | 'C16'
  | 'C17'
  | 'C18'
  | 'C19'
  | 'C20'
  | 'C21'
  | 'C22'
  | 'C23';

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
  /** Added to the maximum time for a notification, because of the faults in the scenario. */
  readonly slackMs: number;
  readonly lengthMs: number;
}

export type Checker = (evidence: Evidence) => readonly Violation[] | Promise<readonly Violation[]>;

/** An end during a silence is not sent, so the sink cannot see that a new episode began within [since, at] (ADR 117). */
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
