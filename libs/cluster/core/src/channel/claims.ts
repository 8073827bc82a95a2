/**
 * @module cluster-core/channel/claims
 *
 * The worker's side of claims: it asks the other replicas until they have answered, and decides when silence
 * counts as consent (docs/design/who-sends.md).
 *
 * Four rounds of silence, usually half a second, are consent, except from the replica that is `needed`: it may have paused while it
 * is sending. That one consents when it becomes absent, or when its heartbeats arrive although our questions
 * do not reach it.
 *
 * This counts rounds, not time, and a round ends only when the sockets have been read. An answer that waits
 * in a socket is therefore never taken for silence. All claims share the rounds, so that their questions can
 * share messages.
 */
import type { Cancel, Timers } from '@tocsin/kernel';
import type { Question } from './envelope.ts';
import type { PeerLink } from './peer-link.ts';
import type { PeerPresence } from './peer-presence.ts';

const ROUND_MS = 120;
/** Used by a replica that is short of CPU. Most of its repeats would only cross the answers. */
const SLOW_ROUND_MS = 400;
const CONSENT_ROUNDS = 4;
/** The time between two questions doubles up to this many rounds. */
const MAX_GAP_ROUNDS = 16;
/** A replica whose heartbeats arrive during this many rounds is running. */
const HEARD_ROUNDS = 2;

export interface ClaimRequest extends Question {
  /** Empty when the claim has ended. */
  readonly peers: readonly string[];
  /** The replica whose silence does not count as consent. */
  readonly needed: string;
}

interface ClaimsDeps {
  readonly timers: Timers;
  isSendingLess(): boolean;
  afterReading(run: () => void): void;
  peer(name: string): { readonly presence: PeerPresence; readonly link: PeerLink } | undefined;
  ask(peer: string, question: Question, isRepeated: boolean): void;
  onAnswer(peer: string, seq: number, id: number, isLeased: boolean): void;
}

interface Claim {
  readonly question: Question;
  readonly needed: string;
  /** Whole rounds since the first question. */
  rounds: number;
  askAgainAt: number;
  /** Replicas that have not answered, by name. */
  readonly waitingFor: Map<string, { heartbeats: number; roundsHeard: number }>;
}

export class Claims {
  readonly #deps: ClaimsDeps;
  readonly #claims = new Map<number, Claim>();
  #cancelRound: Cancel | undefined;

  constructor(deps: ClaimsDeps) {
    this.#deps = deps;
  }

  claim({ peers, needed, id, key }: ClaimRequest): void {
    this.#claims.delete(id);
    if (peers.length === 0) return;
    const question = { id, key };
    const waitingFor: Claim['waitingFor'] = new Map();
    for (const name of peers) {
      const presence = this.#deps.peer(name)?.presence;
      this.#deps.ask(name, question, false);
      if (presence === undefined || presence.isAbsent) this.#deps.onAnswer(name, 0, id, false);
      else waitingFor.set(name, { heartbeats: presence.heartbeats, roundsHeard: 0 });
    }
    if (waitingFor.size === 0) return;
    const rounds = this.#cancelRound === undefined ? 0 : -1;
    this.#claims.set(id, { question, needed, rounds, askAgainAt: 1, waitingFor });
    this.#startRound();
  }

  /** Answers to repeated questions are passed on only if they say that the key is held. */
  onAnswer(peer: string, seq: number, id: number, isLeased: boolean): void {
    const claim = this.#claims.get(id);
    const isAwaited = claim?.waitingFor.delete(peer) ?? false;
    if (claim?.waitingFor.size === 0) this.#claims.delete(id);
    if (isAwaited || isLeased) this.#deps.onAnswer(peer, seq, id, isLeased);
  }

  stop(): void {
    this.#claims.clear();
    this.#cancelRound?.();
  }

  #startRound(): void {
    this.#cancelRound ??= this.#deps.timers.after(this.#deps.isSendingLess() ? SLOW_ROUND_MS : ROUND_MS, () =>
      this.#deps.afterReading(() => {
        this.#cancelRound = undefined;
        for (const claim of this.#claims.values()) this.#endRound(claim);
        if (this.#claims.size > 0) this.#startRound();
      }),
    );
  }

  #endRound(claim: Claim): void {
    const { question, needed, waitingFor } = claim;
    const isDue = ++claim.rounds === claim.askAgainAt;
    if (isDue) claim.askAgainAt += Math.min(claim.rounds + 1, MAX_GAP_ROUNDS);
    for (const [name, asked] of waitingFor) {
      const peer = this.#deps.peer(name);
      if (peer !== undefined && !peer.presence.isAbsent) {
        const { heardAt, heartbeats } = peer.presence;
        if (heartbeats > asked.heartbeats) asked.roundsHeard++;
        asked.heartbeats = heartbeats;
        const isUnreached =
          heardAt === undefined || (asked.roundsHeard >= HEARD_ROUNDS && !peer.link.isWorking);
        if (claim.rounds < CONSENT_ROUNDS || (name === needed && !isUnreached)) {
          if (isDue) this.#deps.ask(name, question, true);
          continue;
        }
      }
      // A replica that does not answer counts as consenting.
      this.onAnswer(name, 0, question.id, false);
    }
  }
}
