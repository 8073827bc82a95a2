/**
 * @module alertmanager-features/cells/cell-links
 *
 * Calls between the replicas of different cells. A call has a name, JSON, and optionally bytes.
 *
 * A cell that hangs or is flooded must cost the others neither time nor memory. So each replica has a limit for calls
 * in progress, and is pinged regularly. While it does not answer the pings, calls to it fail at once.
 */
import { readCellInput } from '@tocsin/api';
import { CellMethods } from '@tocsin/contracts';
import {
  AppError,
  messageOf,
  unary,
  watchPauses,
  type MonoMs,
  type PauseWatch,
  type RpcHandler,
  type RpcLink,
  type Seams,
} from '@tocsin/kernel';
import type { Overview } from './overview.ts';
import type { CellParts } from './parts.ts';

const DEADLINE_MS = 5_000;
const PROBE_EVERY_MS = 1_000;
/** A replica that answers is pinged less often. */
const PING_EVERY_MS = 5_000;
/** The limit for the calls in progress to one replica. */
const BYTES_MAX = 32 * 1024 * 1024;
const BYTES_OF_CALL = 16 * 1024;
const PAUSE_MS = 1_250;
/** A timer that fires this soon after a pause may have come before an answer that is waiting. */
const JUST_RESUMED_MS = 250;
/** Requests that have waited through a pause are read within its length, and within this time. */
const BACKLOG_MAX_MS = 10_000;
const NO_BODY = new Uint8Array();

export interface CellMessage<T> {
  readonly value: T;
  readonly body?: Uint8Array;
}

/**
 * Declare each method once, as `{ name: 'load' }`, and give `readCellInput` the schema of its input. Unknown fields are allowed.
 */
export interface CellMethod<Input, Output> {
  readonly name: string;
  /** This only carries the types. */
  readonly types?: (input: Input) => Output;
}

export const ping: CellMethod<null, null> = { name: 'ping' };

type Deps = Seams & Pick<CellParts, 'dial'>;

/** One replica of a cell. */
export class CellReplica {
  readonly address: string;
  readonly #deps: Deps;
  readonly #hasJustResumed: () => boolean;
  #link: RpcLink | undefined;
  #bytes = 0;
  /** Why the replica has not answered. This is undefined once it does. */
  #failure: string | undefined;
  #probeAt: MonoMs = -Infinity;

  constructor(address: string, deps: Deps, hasJustResumed: () => boolean) {
    this.address = address;
    this.#hasJustResumed = hasJustResumed;
    this.#deps = deps;
  }

  /**
   * Rejects with the AppError of the replica, with `deadline`, or with `unavailable`. `mayHaveArrived` says whether
   * the call may have had its effect.
   */
  async call<Input, Output>(
    { name }: CellMethod<Input, Output>,
    { value, body = NO_BODY }: CellMessage<Input>,
    deadlineMs: number = DEADLINE_MS,
  ): Promise<Required<CellMessage<Output>>> {
    if (this.#failure !== undefined) {
      this.probe();
      throw new AppError('unavailable', this.#failure);
    }
    const input = JSON.stringify(value);
    const bytes = BYTES_OF_CALL + input.length + body.length;
    if (this.#bytes + bytes > BYTES_MAX)
      throw new AppError('unavailable', `${this.address} has too many requests that it has not answered yet`);
    this.#bytes += bytes;
    try {
      const answer = await this.#send(name, input, body, deadlineMs);
      return { value: JSON.parse(answer.output) as Output, body: answer.body };
    } catch (error) {
      // The request itself may have been slow or refused, so a ping decides whether the replica is to blame.
      if (error instanceof AppError && error.isRetryable) this.probe();
      throw error;
    } finally {
      this.#bytes -= bytes;
    }
  }

  close(): void {
    this.#link?.close();
  }

  /** Finds out in the background whether the replica answers. */
  probe(): void {
    const { clock } = this.#deps;
    if (clock.mono() < this.#probeAt) return;
    this.#probeAt = Infinity;
    const onEnd = (failure: string | undefined): void => {
      this.#failure = failure;
      this.#probeAt = clock.mono() + PROBE_EVERY_MS;
    };
    this.#send(ping.name, 'null', NO_BODY, DEADLINE_MS).then(
      () => onEnd(undefined),
      // A refused connection costs no time, so calls may try it, and succeed as soon as gRPC has connected again.
      (error: unknown) => {
        if (!(error instanceof AppError) || error.code !== 'deadline') return onEnd(undefined);
        // A deadline that has passed during a pause of this process says nothing about the replica.
        onEnd(this.#hasJustResumed() ? this.#failure : messageOf(error));
      },
    );
  }

  async #send(
    method: string,
    input: string,
    body: Uint8Array,
    deadlineMs: number,
  ): Promise<{ output: string; body: Uint8Array }> {
    this.#link ??= this.#deps.dial(this.address);
    return this.#link.call(CellMethods.callCell, { method, input, body }, { deadlineMs });
  }
}

/** Whether a call that has failed may still have had its effect. */
export const mayHaveArrived = (error: unknown): boolean =>
  error instanceof AppError &&
  (['deadline', 'cancelled', 'internal'].includes(error.code) || error.facts['mayHaveArrived'] === true);

export class CellLinks {
  #pauses: PauseWatch | undefined;
  #lastPause = { ms: 0, endedAt: -Infinity };
  readonly #deps: Deps;
  readonly #overview: () => Overview;
  readonly #replicas = new Map<string, CellReplica>();
  readonly #handlers = new Map<string, (input: never, body: Uint8Array) => Promise<CellMessage<unknown>>>();
  #pingAt: MonoMs = -Infinity;

  constructor(deps: Deps, overview: () => Overview) {
    this.#deps = deps;
    this.#overview = overview;
    this.answer(ping, () => Promise.resolve({ value: null }));
  }

  /** To be called when this process begins to serve requests, since its start is no pause. */
  watchForPauses(): void {
    this.#pauses = watchPauses(this.#deps, {
      longerThanMs: PAUSE_MS,
      behind: 'intake',
      onPause: (ms) => (this.#lastPause = { ms, endedAt: this.#deps.clock.mono() }),
    });
  }

  /** Whether a request that is read now may have waited through a pause of this process. */
  get hasUnreadRequests(): boolean {
    return this.#sincePauseMs() < Math.min(this.#lastPause.ms, BACKLOG_MAX_MS);
  }

  #sincePauseMs(): number {
    this.#pauses?.check();
    return this.#deps.clock.mono() - this.#lastPause.endedAt;
  }

  replicasOf(cell: string): readonly CellReplica[] {
    return this.#addressesOf(cell).map((address) => {
      let replica = this.#replicas.get(address);
      if (replica === undefined)
        this.#replicas.set(
          address,
          (replica = new CellReplica(address, this.#deps, () => this.#sincePauseMs() < JUST_RESUMED_MS)),
        );
      return replica;
    });
  }

  /**
   * Calls one replica after the other, until one answers. `isRepeatable` allows the next one to be called after a
   * deadline, when the call may have had its effect. Rejects with the error of the last one.
   */
  async callAny<Input, Output>(
    cell: string,
    method: CellMethod<Input, Output>,
    message: CellMessage<Input>,
    {
      deadlineMs,
      isRepeatable = true,
    }: { readonly deadlineMs?: number; readonly isRepeatable?: boolean } = {},
  ): Promise<Required<CellMessage<Output>> & { readonly replica: CellReplica }> {
    let failure: unknown = new AppError('unavailable', `no replica of cell ${cell} is known`);
    for (const replica of this.replicasOf(cell)) {
      try {
        return { replica, ...(await replica.call(method, message, deadlineMs)) };
      } catch (error) {
        failure = error;
        if (
          !(error instanceof AppError) ||
          !(isRepeatable ? error.isRetryable : error.code === 'unavailable' && !mayHaveArrived(error))
        )
          break;
      }
    }
    throw failure;
  }

  /** Sets what this replica answers. The handler refuses a call by throwing AppError. */
  answer<Input, Output>(
    { name }: CellMethod<Input, Output>,
    handler: (input: Input, body: Uint8Array) => Promise<CellMessage<Output>>,
  ): void {
    this.#handlers.set(name, handler);
  }

  get rpc(): RpcHandler {
    return unary(CellMethods.callCell, async ({ method, input, body }) => {
      const handler = this.#handlers.get(method);
      if (handler === undefined) throw AppError.invalid(`cells do not answer ${JSON.stringify(method)}`);
      const answer = await handler(readCellInput(method, input) as never, body);
      return { output: JSON.stringify(answer.value), body: answer.body ?? NO_BODY };
    });
  }

  /** Closes links that are no longer needed, and regularly pings the others. */
  refresh(): void {
    const now = this.#deps.clock.mono();
    if (now < this.#pingAt) return;
    this.#pingAt = now + PING_EVERY_MS;
    const used = new Set([...this.#overview().cells.keys()].flatMap((name) => this.#addressesOf(name)));
    for (const [address, replica] of this.#replicas) {
      if (used.has(address)) replica.probe();
      else {
        replica.close();
        this.#replicas.delete(address);
      }
    }
  }

  close(): void {
    this.#pauses?.stop();
    for (const replica of this.#replicas.values()) replica.close();
  }

  /** A replica that has crashed and started again has two leases with one address. */
  #addressesOf(cell: string): readonly string[] {
    return [
      ...new Set(
        this.#overview()
          .cells.get(cell)
          ?.lastReplicas.flatMap(({ address }) => address || []),
      ),
    ];
  }
}
