/** The calls between the replicas of two cells about one tenant. Requests and answers are JSON. */
import type { Membership, MoveReport } from '@tocsin/alerting';
import { messageOf } from '@tocsin/kernel';
import type { Placement, Tenant } from '@tocsin/model';
import type { CellMethod, CellReplica } from '../cell-links.ts';

/** Log entries, silences and records are copied before alerts, because they decide what an alert causes. */
export type Part = 'entries' | 'alerts';

/** A key, and the numbers that describe its version. */
export type Listed = readonly [key: string, ...version: number[]];

/** The input and the output of each call. */
export interface Calls {
  /** Lists the ranges from `from` on whose checksums differ. `next` is the first range that did not fit. */
  compare: (input: { part: Part; sums: readonly number[]; from: number }) => {
    listed: readonly Listed[];
    next: number | undefined;
    ageMs: number;
    isRunning: boolean;
  };
  /** Answers for as many keys as fit. `gone` needs no copy; `withheld` exists, but cannot be copied now. */
  fetch: (input: { part: Part; keys: readonly string[] }) => readonly (Fetched | 'gone' | 'withheld')[];
  timers: (input: { from: number }) => {
    timers: readonly (readonly [routeId: string, groupKey: string, inMs: number])[];
    next: number | undefined;
  };
  /** Says for each alert how long it still fires, or -1 if this replica cannot tell. */
  ends: (input: { fingerprints: readonly string[] }) => readonly number[];
  /** Without `isClaim`, it only asks. `entry` is the log entry of a recent notification with that lease. */
  lease: (input: { key: string; isClaim: boolean }) => { isBusy: boolean; entry: Fetched | undefined };
  /** With `isForced`, the replica stops waiting for a cell that has left the placement and does not answer. */
  report: (input: { isReadingTable: boolean; isForced?: boolean }) => Omit<MoveReport, keyof Membership>;
}

/** The bytes in base64. Entries also have their time stamp and their expiry. */
export type Fetched = readonly [bytes: string, ...times: number[]];

export type Input<Name extends keyof Calls> = Parameters<Calls[Name]>[0];
export type Output<Name extends keyof Calls> = ReturnType<Calls[Name]>;

/** Every message says what its sender knows of the placement, so that the newer version spreads. */
interface Envelope {
  readonly placement: Placement;
  /** See `AlertExchange.changeTime`. It is absent if the sender does not hold the tenant. */
  readonly time: number | undefined;
}

export interface BridgeRequest<Name extends keyof Calls = keyof Calls> extends Envelope {
  readonly tenant: Tenant;
  readonly cell: string;
  readonly call: Name;
  readonly input: Input<Name>;
}

export interface BridgeAnswer<Name extends keyof Calls = keyof Calls> extends Envelope, Membership {
  /** It is absent if the replica does not hold the tenant. Every replica answers `report`. */
  readonly output: Output<Name> | undefined;
}

export const bridgeMethod: CellMethod<BridgeRequest, BridgeAnswer> = { name: 'bridge' };

/** Calls one replica. It never rejects, and resolves with the reason if there is no answer. */
export type Ask = <Name extends keyof Calls>(
  replica: CellReplica,
  call: Name,
  input: Input<Name>,
  deadlineMs: number,
) => Promise<BridgeAnswer<Name> | string>;

export const asking =
  (envelope: () => Omit<BridgeRequest, 'call' | 'input'>, onAnswer: (answer: Envelope) => void): Ask =>
  async (replica, call, input, deadlineMs) => {
    try {
      const { value } = await replica.call(
        bridgeMethod,
        { value: { call, input, ...envelope() } },
        deadlineMs,
      );
      onAnswer(value);
      return value;
    } catch (cause) {
      return messageOf(cause);
    }
  };

export const isAnswer = <Answer>(answer: Answer | string): answer is Answer => typeof answer !== 'string';
