/** Decides whether one other replica is absent, by its heartbeats and by pings over TCP when they are missing. */
import type { MonoMs, Seams } from '@tocsin/kernel';
import type { ReadProgress } from '../worker/read-progress.ts';
import { ABSENT_WHEN_SLOW_MS } from './heartbeat-gaps.ts';
import type { PeerLink } from './peer-link.ts';

const ABSENT_MS = 2500;
/**
 * Used instead for a replica that answers over TCP, since its heartbeats are about to be sent over TCP, too.
 */
const ABSENT_DESPITE_TCP_MS = 2 * ABSENT_MS;
/**
 * A replica that is short of CPU reports the gaps between its heartbeats, and may be silent for a multiple of
 * them. Each time it counted as absent, the others would claim its notifications and compare all alerts with
 * it, which would cost all of them more CPU.
 */
const GAPS_UNTIL_ABSENT = 4;
/** A replica that is silent for this long gets a ping over TCP. */
const TCP_PING_AFTER_MS = 1200;
/** Pings an absent replica this often, since it may be alive and only its packets may be lost. */
const TCP_PING_ABSENT_MS = 5000;
const ASK_AGAIN_MS = 1_000;

export type TcpPing = 'answered' | 'refused' | 'silent';

export interface PresenceDeps extends Pick<Seams, 'clock' | 'logger'> {
  readonly reading: ReadProgress;
  pingOverTcp(peer: string): Promise<TcpPing>;
  /** Which members are Tocsin replicas, which are absent, or whether the first is slow, has changed. */
  onChange(): void;
}

type Deps = PresenceDeps & { peer: string; link: PeerLink; listeningSince(): number; requestTcp(): void };

export class PeerPresence {
  isAbsent = false;
  /** By the clock of `ReadProgress.listenedMs`. */
  heardAt: number | undefined;
  /** Counts the heartbeats that did not wait in a socket. */
  heartbeats = 0;
  readonly #deps: Deps;
  #absentAfterMs = ABSENT_MS;
  #refusedAt: MonoMs | undefined;
  /** It has answered a ping over TCP since its last heartbeat. */
  #hasAnswered = false;
  #isPinging = false;
  #pingedAt: MonoMs = -Infinity;
  #askedAt: MonoMs = -Infinity;
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether the replica has reported that it is short of CPU. */
  get isSlow(): boolean {
    return this.#absentAfterMs > ABSENT_MS;
  }

  stop(): void {
    this.#isStopped = true;
  }

  check(): void {
    if (this.heardAt === undefined) return;
    const silentMs = this.#silentMs;
    const mustPing = !this.isAbsent || this.#deps.clock.mono() - this.#pingedAt > TCP_PING_ABSENT_MS;
    if (silentMs > TCP_PING_AFTER_MS && !this.#isPinging && mustPing) this.#pingOverTcp();
    this.#update(silentMs);
  }

  /** The heartbeat has waited in our socket for `ageMs`. */
  onHeartbeat(ageMs: number, gapMs: number): void {
    const listenedMs = this.#deps.reading.listenedMs();
    this.heardAt = Math.max(this.heardAt ?? listenedMs, listenedMs - ageMs);
    if (ageMs === 0) this.heartbeats++;
    this.#absentAfterMs = Math.min(Math.max(GAPS_UNTIL_ABSENT * gapMs, ABSENT_MS), ABSENT_WHEN_SLOW_MS);
    if (ageMs >= this.#absentAfterMs || this.#deps.clock.mono() - ageMs < (this.#refusedAt ?? -Infinity))
      return;
    this.#refusedAt = undefined;
    this.#hasAnswered = false;
    this.#update(ageMs);
  }

  onHelloAnswered(): void {
    if (this.#deps.link.isOpen && !this.isAbsent && this.#silentMs > TCP_PING_AFTER_MS)
      this.#hasAnswered = true;
  }

  /** The other replica's worker reports that its main thread does not run. That is no news if it is slow. */
  onStalled(): void {
    if (this.heardAt === undefined || this.isSlow) return;
    this.heardAt = this.#deps.reading.listenedMs() - ABSENT_MS - 1;
    this.#hasAnswered = false;
    this.#update(Infinity);
  }

  onRefused(): void {
    this.#refusedAt = this.#deps.clock.mono();
    this.#update(0);
  }

  get #silentMs(): number {
    if (this.heardAt === undefined) return 0;
    return this.#deps.reading.listenedMs() - Math.max(this.heardAt, this.#deps.listeningSince());
  }

  #update(silentMs: number): void {
    const { logger, peer } = this.#deps;
    const limitMs = Math.max(this.#hasAnswered ? ABSENT_DESPITE_TCP_MS : 0, this.#absentAfterMs);
    const hasRefused = this.#refusedAt !== undefined;
    const isAbsent = hasRefused || silentMs > limitMs;
    if (isAbsent === this.isAbsent) return;
    this.isAbsent = isAbsent;
    logger.info(isAbsent ? 'Replica is absent' : 'Replica is back', { peer, refused: hasRefused });
    this.#deps.onChange();
  }

  #pingOverTcp(): void {
    this.#pingedAt = this.#deps.clock.mono();
    if (this.#deps.link.isOpen) {
      // The process has not ended, or it would have closed the connection. The answer to a Hello says the rest.
      if (this.#silentMs > this.#absentAfterMs - ABSENT_MS + TCP_PING_AFTER_MS) this.#requestTcp();
      return;
    }
    this.#isPinging = true;
    void this.#deps.pingOverTcp(this.#deps.peer).then((outcome) => {
      this.#isPinging = false;
      if (this.#silentMs <= TCP_PING_AFTER_MS || this.#isStopped) return;
      if (outcome === 'refused') this.onRefused();
      if (outcome !== 'answered') return;
      if (!this.isAbsent) this.#hasAnswered = true;
      this.#requestTcp();
    });
  }

  /** The replica is alive, but its packets do not arrive. */
  #requestTcp(): void {
    const now = this.#deps.clock.mono();
    if (now - this.#askedAt < ASK_AGAIN_MS) return;
    this.#askedAt = now;
    this.#deps.requestTcp();
  }
}
