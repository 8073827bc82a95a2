/**
 * @module alertmanager-features/api-v2/watch
 *
 * `/api/v2/tocsin/watch` streams changes as server-sent events. A queue for each client would grow without limit
 * when the client reads slowly. So a watcher is only a position in the log of decision events, which has a fixed
 * size. If the log has dropped events that a client has not read, the client gets a `gap` event. Event ids are
 * positions in the log: a client that reconnects with `Last-Event-ID` continues where it stopped.
 *
 * No event is logged when an alert or a silence ends because its time is over. While there are watchers, each
 * heartbeat looks for such changes.
 *
 * Invariants
 *  - `return()` ends a pending `next()` immediately. An async generator would wait for the next event.
 *  - A watcher counts towards the limit from its first `next()`, so a body that nobody reads takes no place.
 */
import type { AlertmanagerParts, TenantAlertmanager } from '@tocsin/alertmanager-core';
import {
  AppError,
  inBackground,
  Shares,
  type Cancel,
  type Claim,
  type MonoMs,
  type WallMs,
} from '@tocsin/kernel';
import type { EventLog } from '@tocsin/model';
import type { ProblemFeed, Snapshots } from '../problems/index.ts';
import { changesByTime, type Change, type WatchView } from './watch-view.ts';

/** Maximum number of open streams. When it is reached, the caller with the most streams gives way to others. */
export const watchersMax = 100;
export const heartbeatMs = 15_000;
/** A stream is closed when its client has read nothing for this long. */
export const slowWatcherMs = 60_000;
/** Changes within this time are sent together. */
const GATHER_MS = 50;
/** The time between two comparisons of the problems. */
const PROBLEMS_MS = 1_000;
/** Events that are read from the log at once. */
const EVENTS_READ = 500;
/** Maximum number of changes by time that wait for a slow client. */
const CHANGES_WAITING_MAX = 1_000;
/** Clients wait this long before they connect again. */
const RETRY_MS = 3_000;

type Parts = Pick<AlertmanagerParts, 'clock' | 'timers' | 'events'>;

export class WatchHub {
  /** The log of events. Every new event wakes the watchers. */
  readonly events: EventLog;
  readonly #parts: Parts;
  readonly #watchers = new Set<Watcher>();
  readonly #shares = new Shares(watchersMax);
  #cancelWake: Cancel | undefined;
  #cancelBeat: Cancel | undefined;
  #isComparing = false;
  #sweptAt: WallMs = 0;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.events = {
      emit: (event) => {
        parts.events.emit(event);
        if (this.#watchers.size > 0) this.#wakeSoon();
      },
      query: (filter) => parts.events.query(filter),
    };
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** `afterId` is the last event that the client has seen. Throws AppError `unavailable` when too many streams are open. */
  open(
    caller: string,
    tenant: TenantAlertmanager,
    view: WatchView,
    afterId: string | undefined,
    problems?: ProblemFeed,
  ): Watcher {
    this.#check(caller);
    const position = afterId ?? this.newestId();
    const watcher = new Watcher(this, this.#parts, caller, tenant, view, position, problems);
    if (afterId === undefined) watcher.greet();
    return watcher;
  }

  newestId(): string {
    return this.#parts.events.query({ limit: 1 }).lastId;
  }

  #check(caller: string): void {
    if (this.#isClosed) throw new AppError('unavailable', 'the alertmanager is stopping');
    if (this.#shares.isEntitled(caller, 1)) return;
    throw new AppError('unavailable', `${watchersMax} streams are open already; try again later`);
  }

  /** Returns undefined when too many streams are open, or when this process stops. */
  enter(watcher: Watcher): Claim | undefined {
    if (this.#isClosed) return undefined;
    const claim = this.#shares.take(watcher.caller, 1, (holdsMore) => {
      if (holdsMore) watcher.end();
      return holdsMore;
    });
    if (claim === undefined) return undefined;
    this.#watchers.add(watcher);
    if (this.#watchers.size === 1) this.#sweptAt = this.#parts.clock.wall();
    this.#cancelBeat ??= this.#parts.timers.after(heartbeatMs, () => this.#beat());
    if (!this.#isComparing) this.#compareSoon();
    return claim;
  }

  leave(watcher: Watcher): void {
    if (!this.#watchers.delete(watcher)) return;
    if (this.#watchers.size > 0) return;
    this.#cancelBeat?.();
    this.#cancelBeat = undefined;
    this.#cancelWake?.();
    this.#cancelWake = undefined;
  }

  /** Ends the streams of a tenant that was removed. */
  endOf(tenant: TenantAlertmanager): void {
    for (const watcher of this.#watchers) if (watcher.tenant === tenant) watcher.end();
  }

  /** Ends all streams and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    for (const watcher of this.#watchers) watcher.end();
  }

  #wakeSoon(): void {
    this.#cancelWake ??= this.#parts.timers.after(GATHER_MS, () => {
      this.#cancelWake = undefined;
      for (const watcher of this.#watchers) watcher.wake();
    });
  }

  #compareSoon(): void {
    this.#isComparing = [...this.#watchers].some(({ problems }) => problems !== undefined);
    if (!this.#isComparing) return;
    this.#parts.timers.after(PROBLEMS_MS, () => {
      const snapshots: Snapshots = new Map();
      const compared = [...this.#watchers].map((watcher) => watcher.compareProblems(snapshots));
      inBackground(this.#parts.timers, () => Promise.all(compared).finally(() => this.#compareSoon()));
    });
  }

  #beat(): void {
    const { clock, timers } = this.#parts;
    this.#cancelBeat = timers.after(heartbeatMs, () => this.#beat());
    const now = clock.wall();
    const byTenant = new Map<TenantAlertmanager, readonly Change[]>();
    for (const watcher of this.#watchers) {
      const { tenant } = watcher;
      if (watcher.wantsEvents && !byTenant.has(tenant))
        byTenant.set(tenant, changesByTime(tenant, this.#sweptAt, now));
      watcher.beat(byTenant.get(tenant) ?? [], clock.mono());
    }
    this.#sweptAt = now;
  }
}

type Result = IteratorResult<string, undefined>;
const DONE: Result = { done: true, value: undefined };

class Watcher implements AsyncIterableIterator<string, undefined> {
  readonly caller: string;
  readonly tenant: TenantAlertmanager;
  readonly problems: ProblemFeed | undefined;
  readonly #hub: WatchHub;
  readonly #parts: Parts;
  readonly #view: WatchView;
  #position: string;
  /** Text that is sent before the next event of the log. */
  #ahead = `retry: ${RETRY_MS}\n\n`;
  #changes: Change[] = [];
  #waiting: ((result: Result) => void) | undefined;
  #readAt: MonoMs;
  #claim: Claim | undefined;
  #state: 'new' | 'open' | 'ended' = 'new';

  constructor(
    hub: WatchHub,
    parts: Parts,
    caller: string,
    tenant: TenantAlertmanager,
    view: WatchView,
    position: string,
    problems: ProblemFeed | undefined,
  ) {
    this.caller = caller;
    this.problems = problems;
    this.#hub = hub;
    this.#parts = parts;
    this.tenant = tenant;
    this.#view = view;
    this.#position = position;
    this.#readAt = parts.clock.mono();
  }

  get wantsEvents(): boolean {
    return this.#view.wantsEvents;
  }

  /** Skips a client that has not read the last event yet. Never rejects. */
  async compareProblems(snapshots: Snapshots): Promise<void> {
    if (this.problems === undefined || this.#ahead !== '') return;
    // After a gap the client requests the list, and then gets the error itself.
    this.#ahead = await this.problems.next(snapshots).catch(() => this.#view.gap(''));
    this.wake();
  }

  /** Sends an id, so that a client can resume even if nothing has happened yet. */
  greet(): void {
    this.#ahead += this.#view.hello(this.#position);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<Result> {
    if (this.#state === 'new') {
      this.#claim = this.#hub.enter(this);
      this.#state = this.#claim === undefined ? 'ended' : 'open';
    }
    if (this.#state === 'ended') return Promise.resolve(DONE);
    this.#readAt = this.#parts.clock.mono();
    const text = this.#read();
    if (text !== '') return Promise.resolve({ done: false, value: text });
    return new Promise((resolve) => (this.#waiting = resolve));
  }

  return(): Promise<Result> {
    this.end();
    return Promise.resolve(DONE);
  }

  end(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#claim?.release();
    this.#hub.leave(this);
    this.#answer(DONE);
  }

  wake(): void {
    if (this.#waiting === undefined) return;
    const text = this.#read();
    if (text !== '') this.#answer({ done: false, value: text });
  }

  beat(changes: readonly Change[], now: MonoMs): void {
    if (this.wantsEvents) this.#changes.push(...changes.slice(0, CHANGES_WAITING_MAX + 1));
    if (this.#waiting === undefined) {
      if (now - this.#readAt >= slowWatcherMs) this.end();
      return;
    }
    this.#answer({ done: false, value: this.#read() || ': heartbeat\n\n' });
  }

  #answer(result: Result): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.(result);
  }

  /** Prints what has happened since the last call, or the first part of it. Returns '' if nothing has. */
  #read(): string {
    let text = this.#ahead;
    this.#ahead = '';
    if (!this.wantsEvents) return text;
    for (;;) {
      const { events, lastId, isGap } = this.#parts.events.query({
        limit: EVENTS_READ,
        tenant: this.tenant.tenant,
        ...(this.#position === '' ? {} : { afterId: this.#position }),
      });
      if (isGap) return text + this.#gap();
      const isSame = lastId === this.#position;
      if (lastId !== '') this.#position = lastId;
      for (const event of events) text += this.#view.ofEvent(this.tenant, event);
      if (text !== '' || events.length === 0 || isSame) break;
    }
    const changes = this.#changes;
    this.#changes = [];
    if (changes.length > CHANGES_WAITING_MAX) return text + this.#gap();
    for (const change of changes) text += this.#view.ofChange(this.tenant, change);
    return text;
  }

  #gap(): string {
    this.#position = this.#hub.newestId();
    this.#changes = [];
    return this.#view.gap(this.#position);
  }
}
