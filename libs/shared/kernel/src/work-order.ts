/**
 * @module kernel/work-order
 *
 * Node.js runs callbacks in the order in which they become ready. When the CPU is short, ten people who load the
 * console then get ten times as much of it as the notifications do. A strict order would be wrong, too: during a storm,
 * alerts would not be read and would time out.
 *
 * So work that can wait comes here in small pieces. Each pass of the event loop starts a limited amount of it, and
 * sockets and timers are served in between. While that limit is not reached, a piece runs at once. Otherwise it waits
 * with others of its kind, and the kinds share the passes by their weights (start-time fair queuing).
 *
 * - Work is counted and not timed, so it has the same order in the simulator.
 * - Pieces of one kind run in the order of their arrival.
 * - Nothing is dropped. Callers limit the queues: each has one piece waiting, or one for each request that it accepted.
 */
import type { Timers } from './seams.ts';

/** `history` includes screens and other large reads. */
export type WorkKind = 'notifications' | 'intake' | 'repair' | 'history';

/** The percentage of the work that a kind gets while all are waiting. What one does not need goes to the others. */
const SHARES: Readonly<Record<WorkKind, number>> = { notifications: 60, intake: 25, repair: 10, history: 5 };
/** One unit of cost is about the work for one alert in a flush, which is some tens of microseconds. */
const PASS_COST = 250;
/** A piece that could not be divided delays the next one of its kind by at most this much. */
const PIECE_COST_MAX = 8 * PASS_COST;
/** The cost of a slice, which should take a few milliseconds. */
export const SLICE_COST = 100 as const;
/** A slice has this many elements that need little work each. */
export const SLICE_LENGTH = 2_000 as const;

/** Runs `work` at once, or in a later pass of the event loop if this one has had enough. `work` must not throw. */
export function runInOrder(timers: Timers, kind: WorkKind, cost: number, work: () => void): void {
  queueOf(timers).run(kind, { cost, work });
}

/** Resolves in a later pass of the event loop, when the next slice of a long task may run. */
export const nextSlice = (timers: Timers, kind: WorkKind, cost: number = SLICE_COST): Promise<void> =>
  new Promise((work) => queueOf(timers).add(kind, { cost, work }));

/** Calls `each` for every element, and lets other work run between the slices. */
export async function forEachInSlices<T>(
  timers: Timers,
  kind: WorkKind,
  items: readonly T[],
  each: (item: T) => void,
): Promise<void> {
  for (let start = 0; start < items.length; start += SLICE_LENGTH) {
    if (start > 0) await nextSlice(timers, kind);
    for (const item of items.slice(start, start + SLICE_LENGTH)) each(item);
  }
}

/** Timers belong to one event loop, so everything that uses the same timers shares a queue. */
const queues = new WeakMap<Timers, WorkQueue>();

function queueOf(given: Timers): WorkQueue {
  const timers = given.wrapped ?? given;
  let queue = queues.get(timers);
  if (queue === undefined) queues.set(timers, (queue = new WorkQueue(timers)));
  return queue;
}

interface Piece {
  readonly cost: number;
  readonly work: () => void;
}

interface Lane {
  readonly kind: WorkKind;
  readonly pieces: Piece[];
  /** The cost of its work so far, divided by its share. The lane with the lowest value is next. */
  served: number;
}

class WorkQueue {
  readonly #timers: Timers;
  readonly #lanes: readonly Lane[] = (Object.keys(SHARES) as WorkKind[]).map((kind) => ({
    kind,
    pieces: [],
    served: 0,
  }));
  /** The value of `served` at which the last piece began. A lane that was idle continues from here. */
  #served = 0;
  #spentInPass = 0;
  #isPassPlanned = false;
  #isRunning = false;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  run(kind: WorkKind, piece: Piece): void {
    if (this.#isRunning || this.#spentInPass >= PASS_COST || this.#next() !== undefined)
      return this.add(kind, piece);
    this.#start(piece);
  }

  add(kind: WorkKind, piece: Piece): void {
    const lane = this.#lanes.find((each) => each.kind === kind) as Lane;
    if (lane.pieces.push(piece) === 1) lane.served = Math.max(lane.served, this.#served);
    this.#planPass();
  }

  #planPass(): void {
    if (this.#isPassPlanned) return;
    this.#isPassPlanned = true;
    this.#timers.after(0, () => this.#pass());
  }

  #pass(): void {
    this.#isPassPlanned = false;
    this.#spentInPass = 0;
    // The pressure is over, so earlier work no longer counts against anybody.
    if (this.#next() === undefined) for (const lane of this.#lanes) lane.served = this.#served;
    for (let lane = this.#next(); lane !== undefined && this.#spentInPass < PASS_COST; lane = this.#next()) {
      const piece = lane.pieces.shift() as Piece;
      this.#served = lane.served;
      lane.served += Math.min(piece.cost, PIECE_COST_MAX) / SHARES[lane.kind];
      this.#start(piece);
    }
  }

  #start({ cost, work }: Piece): void {
    this.#planPass();
    this.#spentInPass += cost;
    this.#isRunning = true;
    try {
      work();
    } finally {
      this.#isRunning = false;
    }
  }

  #next(): Lane | undefined {
    let next: Lane | undefined;
    for (const lane of this.#lanes)
      if (lane.pieces.length > 0 && (next === undefined || lane.served < next.served)) next = lane;
    return next;
  }
}
