/**
 * @module alertmanager-core/clocks/cluster-clock
 *
 * Ends of alerts, silences and log entries are absolute times. A replica whose clock is 6 minutes ahead takes every
 * alert of Prometheus for resolved, and its peers believe it. Repairing each use of the time would leave some out, so
 * the whole alertmanager reads this clock instead of the system's.
 *
 * It shows the system's time unless most replicas agree on another one, and then it shows theirs. It does not follow a
 * jump of the system's clock before the peers have confirmed it. Without a majority, as when one of two replicas has
 * started with a wrong clock, nobody knows who is right, and the time is left alone. A replica without peers believes
 * its machine.
 *
 * Clocks are compared by their origin: the wall time at which the monotonic clock of this process was 0. It stays the
 * same while a clock runs, and does not depend on our own wall clock.
 */
import { CLOCKS_AGREE_MS, type ClusterPort } from '@tocsin/cluster-core';
import type { Clock, Logger, MonoMs, WallMs } from '@tocsin/kernel';

/** A replica without peers forgets their time after this long. */
const REMEMBERED_MS = 3_600_000;
/** Measurements vary, and smaller changes of the majority's time are not worth a step. */
const STEP_MIN_MS = 1_000;

interface Deps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: Pick<ClusterPort, 'facts' | 'view'>;
}

export class ClusterClock implements Clock {
  readonly #deps: Deps;
  #systemOrigin: WallMs;
  /** The origin of the time in use. Undefined if that is the system's. */
  #origin: WallMs | undefined;
  #comparedAt: MonoMs = -Infinity;
  #differing: readonly string[] = [];
  #isLogged = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#systemOrigin = deps.clock.wall() - deps.clock.mono();
  }

  readonly mono = (): MonoMs => this.#deps.clock.mono();

  readonly wall = (): WallMs => {
    const wall = this.#deps.clock.wall();
    const mono = this.mono();
    const jumpMs = wall - mono - this.#systemOrigin;
    const hasPeers = mono - this.#comparedAt < REMEMBERED_MS;
    if (hasPeers && Math.abs(jumpMs) > CLOCKS_AGREE_MS) this.#origin ??= this.#systemOrigin;
    this.#systemOrigin = wall - mono;
    return this.#origin === undefined ? wall : Math.floor(this.#origin + mono);
  };

  /** Whether a peer may use another time: its machine had one at the last comparison, and there was no majority. */
  differsFrom(peer: string): boolean {
    return this.#differing.includes(peer);
  }

  /**
   * Chooses the time by the latest measurements. To be called every second, and before a new peer is asked or answered.
   * Returns whether the answers of `differsFrom` have changed.
   */
  compare(): boolean {
    this.wall();
    const { cluster } = this.#deps;
    const measured = cluster
      .facts()
      .flatMap(({ name, clockOrigin }) => (clockOrigin === undefined ? [] : [{ name, origin: clockOrigin }]));
    const { members } = cluster.view();
    const present = new Set(members.filter(({ isAbsent }) => !isAbsent).map(({ name }) => name));
    const voters = measured.filter(({ name }) => present.has(name));
    const hasMajority = voters.length > 0 && this.#vote(voters.map(({ origin }) => origin));
    if (this.mono() - this.#comparedAt >= REMEMBERED_MS) this.#origin = undefined;
    this.#log();

    const before = this.#differing;
    this.#differing = measured
      .filter(({ origin }) => !hasMajority && Math.abs(origin - this.#systemOrigin) > CLOCKS_AGREE_MS)
      .map(({ name }) => name);
    return before.join() !== this.#differing.join();
  }

  /** Returns whether a majority agrees on a time. */
  #vote(peers: readonly WallMs[]): boolean {
    this.#comparedAt = this.mono();
    const all = [this.#systemOrigin, ...peers].sort((a, b) => a - b);
    const hasMajority = (origin: WallMs, withinMs: number): boolean =>
      2 * all.filter((each) => Math.abs(each - origin) <= withinMs).length > all.length;
    const median = all[all.length >> 1] ?? this.#systemOrigin;
    // The way back is narrower, so that a clock at the limit does not make the time step to and fro.
    if (hasMajority(this.#systemOrigin, CLOCKS_AGREE_MS / (this.#origin === undefined ? 1 : 2)))
      this.#origin = undefined;
    else if (!hasMajority(median, CLOCKS_AGREE_MS)) return false;
    else if (Math.abs(median - (this.#origin ?? Infinity)) > STEP_MIN_MS) this.#origin = median;
    return true;
  }

  #log(): void {
    const { logger } = this.#deps;
    const isReplaced = this.#origin !== undefined;
    if (isReplaced === this.#isLogged) return;
    this.#isLogged = isReplaced;
    if (this.#origin === undefined) return logger.info('Using the clock of this machine again');
    logger.warn(
      'The clock of this machine differs from that of the other replicas; using their time. Synchronise the clocks',
      { ahead_seconds: Math.round((this.#systemOrigin - this.#origin) / 1000) },
    );
  }
}
