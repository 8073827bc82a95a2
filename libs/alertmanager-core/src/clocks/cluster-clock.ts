/**
 * @module alertmanager-core/clocks/cluster-clock
 *
 * Ends of alerts, silences and log entries are absolute times. A replica whose clock is 6 minutes ahead takes every
 * alert of Prometheus for resolved, and its peers believe it. Repairing each use of the time would leave some out, so
 * the whole alertmanager reads this clock instead of the system's.
 *
 * It shows the system's time unless most replicas agree on another one, and then it shows theirs. It does not follow a
 * jump of the system's clock before the peers have confirmed it. If the replicas have never agreed, as when one of two
 * has started with a wrong clock, nobody knows who is right. The time is then left alone, and `dispute` says which
 * other times may be true.
 *
 * A replica without peers follows a jump, because most jumps are corrections or the end of a sleep. But its senders may
 * still have the time from before a jump ahead, so that time is in `dispute` for an hour.
 *
 * Clocks are compared by their origin: the wall time at which the monotonic clock of this process was 0. It stays the
 * same while a clock runs, and does not depend on our own wall clock.
 *
 * Why: docs/adr/0119-wrong-clocks.md
 */
import { CLOCKS_AGREE_MS, type ClusterPort } from '@tocsin/cluster';
import type { Clock, Logger, MonoMs, WallMs } from '@tocsin/kernel';

/** A replica without peers forgets their time after this long, and also its own from before a jump. */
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
  #hasAgreed = false;
  #disputed: readonly WallMs[] | undefined;
  #comparedAt: MonoMs = -Infinity;
  /** The origin before the clock jumped ahead while there was no peer to ask. */
  #beforeJump: { readonly origin: WallMs; readonly until: MonoMs } | undefined;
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
    const hasOtherTime = mono - this.#comparedAt < REMEMBERED_MS || this.#beforeJump !== undefined;
    // Only `compare` makes the step, so that no flush sees the new time before the alerts were read again.
    if ((hasOtherTime ? Math.abs(jumpMs) : jumpMs) > CLOCKS_AGREE_MS) this.#origin ??= this.#systemOrigin;
    this.#systemOrigin = wall - mono;
    return this.#origin === undefined ? wall : Math.floor(this.#origin + mono);
  };

  /**
   * How far each clock that may be right is ahead of this one, in milliseconds and in rising order. It includes 0.
   * Undefined unless the replicas disagree and have never had a majority, or the clock has jumped ahead without peers.
   */
  get dispute(): readonly number[] | undefined {
    const own = this.#origin ?? this.#systemOrigin;
    const origins = this.#disputed ?? (this.#beforeJump && [this.#beforeJump.origin]);
    const others = origins?.map((origin) => Math.round(origin - own));
    return others && [0, ...others.filter((ms) => Math.abs(ms) > CLOCKS_AGREE_MS)].sort((a, b) => a - b);
  }

  /**
   * Chooses the time by the latest measurements. To be called every second, and before a new peer is asked or answered.
   * Returns by how many milliseconds the time has stepped forward; usually 0.
   */
  compare(): number {
    this.wall();
    const before = this.#origin ?? this.#systemOrigin;
    const peers = this.#originsOfPeers();
    if (peers.length > 0) this.#vote(peers);
    else if (this.mono() - this.#comparedAt >= REMEMBERED_MS) {
      this.#origin = this.#disputed = undefined;
      this.#hasAgreed = false;
      this.#rememberJump(before);
    }
    this.#log();
    return Math.round((this.#origin ?? this.#systemOrigin) - before);
  }

  #rememberJump(before: WallMs): void {
    const aheadMs = this.#systemOrigin - before;
    if (aheadMs > CLOCKS_AGREE_MS) {
      this.#beforeJump = { origin: this.#beforeJump?.origin ?? before, until: this.mono() + REMEMBERED_MS };
      this.#deps.logger.warn(
        'The clock of this machine has jumped ahead; for an hour, alerts may also have the earlier time. Check that the clock is right',
        { ahead_seconds: Math.round(aheadMs / 1000) },
      );
    }
    const { origin = Infinity, until = 0 } = this.#beforeJump ?? {};
    if (this.mono() >= until || this.#systemOrigin - origin <= CLOCKS_AGREE_MS) this.#beforeJump = undefined;
  }

  #originsOfPeers(): readonly WallMs[] {
    const { cluster } = this.#deps;
    const { members } = cluster.view();
    const present = new Set(members.filter(({ isAbsent }) => !isAbsent).map(({ name }) => name));
    return cluster
      .facts()
      .flatMap(({ name, clockOrigin }) =>
        clockOrigin !== undefined && present.has(name) ? [clockOrigin] : [],
      );
  }

  #vote(peers: readonly WallMs[]): void {
    this.#comparedAt = this.mono();
    this.#beforeJump = undefined;
    const all = [this.#systemOrigin, ...peers].sort((a, b) => a - b);
    const hasMajority = (origin: WallMs, withinMs: number): boolean =>
      2 * all.filter((each) => Math.abs(each - origin) <= withinMs).length > all.length;
    const median = all[all.length >> 1] ?? this.#systemOrigin;
    // The way back is narrower, so that a clock at the limit does not make the time step to and fro.
    if (hasMajority(this.#systemOrigin, CLOCKS_AGREE_MS / (this.#origin === undefined ? 1 : 2)))
      this.#origin = undefined;
    else if (!hasMajority(median, CLOCKS_AGREE_MS)) {
      if (!this.#hasAgreed) this.#disputed = all;
      return;
    } else if (Math.abs(median - (this.#origin ?? Infinity)) > STEP_MIN_MS) this.#origin = median;
    this.#hasAgreed = true;
    this.#disputed = undefined;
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
