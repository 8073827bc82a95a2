/**
 * @module alertmanager/cells/cell-links
 *
 * Calls between the replicas of different cells. A call has a name, JSON, and optionally bytes.
 *
 * A cell that hangs or is flooded must cost the others neither time nor memory. So each replica has a limit for calls
 * in progress, and is pinged regularly. While it does not answer the pings, calls to it fail at once.
 */
import { parseReceiversName, Pauses } from '@tocsin/alertmanager-core';
import { readCellInput } from '@tocsin/api';
import { formatHostPort } from '@tocsin/cluster';
import { CellMethods } from '@tocsin/contracts';
import {
  AppError,
  messageOf,
  unary,
  withTimeout,
  type Clock,
  type MonoMs,
  type RpcHandler,
  type RpcLink,
  type Seams,
  type WallMs,
} from '@tocsin/kernel';
import type { CellParts } from './parts.ts';
import type { TableSource } from './table-source.ts';

const DEADLINE_MS = 5_000;
const FIND_WAIT_MS = 2_000;
const PROBE_EVERY_MS = 1_000;
/** The time of a cell that no longer answers counts for this long. */
const TIME_KEPT_MS = 3_600_000;
/** The limit for the calls in progress to one replica. */
const BYTES_MAX = 32 * 1024 * 1024;
const BYTES_OF_CALL = 16 * 1024;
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

/** The answer is the time that the replica uses. */
export const ping: CellMethod<null, WallMs> = { name: 'ping' };

type Deps = Seams & Pick<CellParts, 'dial' | 'resolve'>;

/** One replica of a cell. */
export class CellReplica {
  readonly address: string;
  /** The time that the replica used at its last ping that was answered quickly, and when that was. */
  measured: { readonly time: WallMs; readonly at: MonoMs } | undefined;
  readonly #deps: Deps;
  readonly #pauses: Pauses;
  #link: RpcLink | undefined;
  #bytes = 0;
  /** Why the replica has not answered. This is undefined once it does. */
  #failure: string | undefined;
  #probeAt: MonoMs = -Infinity;

  constructor(address: string, deps: Deps, pauses: Pauses) {
    this.address = address;
    this.#pauses = pauses;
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
    const askedAt = clock.mono();
    const onEnd = (failure: string | undefined): void => {
      this.#failure = failure;
      this.#probeAt = clock.mono() + PROBE_EVERY_MS;
    };
    this.#send(ping.name, 'null', NO_BODY, DEADLINE_MS).then(
      ({ output }) => {
        const [time, at] = [Number(output), clock.mono()];
        if (Number.isFinite(time) && at - askedAt < PROBE_EVERY_MS) this.measured = { time, at };
        onEnd(undefined);
      },
      // A refused connection costs no time, so calls may try it, and succeed as soon as gRPC has connected again.
      (error: unknown) => {
        if (!(error instanceof AppError) || error.code !== 'deadline') return onEnd(undefined);
        // A deadline that has passed during a pause of this process says nothing about the replica.
        onEnd(this.#pauses.hasJustResumed() ? this.#failure : messageOf(error));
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
  /** The pauses of this process. It may run none of the tenants whose alerts it forwards, so it needs its own tick. */
  readonly pauses: Pauses;
  readonly #deps: Deps;
  readonly #source: TableSource;
  readonly #replicas = new Map<string, CellReplica>();
  /** The last successful lookup of each DNS name, because an outage of DNS must not stop forwarding. */
  readonly #found = new Map<string, readonly string[]>();
  readonly #lookups = new Map<string, Promise<void>>();
  readonly #handlers = new Map<string, (input: never, body: Uint8Array) => Promise<CellMessage<unknown>>>();

  constructor(deps: Deps, source: TableSource) {
    this.#deps = deps;
    this.#source = source;
    this.pauses = new Pauses(deps.clock);
  }

  /** Returns no replicas for a cell that is unknown, or whose name has not been found in DNS yet. */
  replicasOf(cell: string): readonly CellReplica[] {
    return this.#addressesOf(cell).map((address) => {
      let replica = this.#replicas.get(address);
      if (replica === undefined)
        this.#replicas.set(address, (replica = new CellReplica(address, this.#deps, this.pauses)));
      return replica;
    });
  }

  /**
   * Like `replicasOf`, but reads the table or DNS first if no replica is known. The cell may have started since the last
   * read, and a stand-in for a cell that runs sends duplicates. Never rejects, and waits at most 2 seconds.
   */
  async findReplicasOf(cell: string): Promise<readonly CellReplica[]> {
    const find = async (): Promise<void> => {
      if (!this.#source.table.cells.has(cell)) await this.#source.catchUp();
      await Promise.all(
        this.#source.table.cells.get(cell)?.addresses.map((each) => this.#lookUp(each)) ?? [],
      );
    };
    // After a timeout there are still no replicas, and the caller reports that the cell cannot be reached.
    if (this.#addressesOf(cell).length === 0)
      await withTimeout(this.#deps.timers, FIND_WAIT_MS, `cell ${cell}`, find()).catch(() => undefined);
    return this.replicasOf(cell);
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
    for (const replica of await this.findReplicasOf(cell)) {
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

  /**
   * Pings all replicas of a cell. Resolves with how far the time of the first that answers is ahead of `clock` at
   * least, in milliseconds. That is negative if it is behind, and 0 if unknown. Rejects with AggregateError.
   */
  async compareTime(cell: string, clock: Clock): Promise<number> {
    const askedAt = clock.wall();
    const { value } = await Promise.any(
      this.replicasOf(cell).map((each) => each.call(ping, { value: null })),
    );
    return value === null ? 0 : Math.max(0, value - clock.wall()) + Math.min(0, value - askedAt);
  }

  /** Returns the time that each other cell uses now, according to the latest ping of one of its replicas. */
  timesOfOthers(own: string): readonly WallMs[] {
    const now = this.#deps.clock.mono();
    return [...this.#source.table.cells.keys()].flatMap((cell) => {
      const all = cell === own ? [] : this.replicasOf(cell).flatMap(({ measured }) => measured ?? []);
      const [latest] = all.toSorted((left, right) => right.at - left.at);
      return latest !== undefined && now - latest.at < TIME_KEPT_MS ? latest.time + now - latest.at : [];
    });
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

  /** Looks up DNS names, closes links that are no longer needed, and pings the others. Never rejects. */
  async refresh(): Promise<void> {
    const cells = [...this.#source.table.cells.values()];
    const used = new Set(cells.flatMap(({ name }) => this.#addressesOf(name)));
    for (const [address, replica] of this.#replicas) {
      if (used.has(address)) replica.probe();
      else {
        replica.close();
        this.#replicas.delete(address);
      }
    }
    await Promise.all(cells.flatMap(({ addresses }) => addresses.map((address) => this.#lookUp(address))));
  }

  close(): void {
    for (const replica of this.#replicas.values()) replica.close();
  }

  #addressesOf(cell: string): readonly string[] {
    const addresses = this.#source.table.cells.get(cell)?.addresses ?? [];
    return addresses.flatMap((each) =>
      parseReceiversName(each) === undefined ? each : (this.#found.get(each) ?? []),
    );
  }

  async #lookUp(address: string): Promise<void> {
    const name = parseReceiversName(address);
    if (name === undefined || this.#lookups.has(address)) return this.#lookups.get(address);
    const lookup = this.#deps.resolve(name.host).then(
      (ips) =>
        void (
          ips.length > 0 &&
          this.#found.set(
            address,
            ips.map((ip) => formatHostPort(ip, name.port)),
          )
        ),
      (error: unknown) =>
        this.#deps.logger.debug('Cannot look up a cell', { address, err: messageOf(error) }),
    );
    this.#lookups.set(address, lookup);
    await lookup;
    this.#lookups.delete(address);
  }
}
