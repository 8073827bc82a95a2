/**
 * @module cluster-core/memberlist/old-self
 *
 * Handles peers that know an old address of this member, for example because its pod was restarted with a new
 * IP address. Memberlist refuses the new address until the old member has said goodbye or has been dead for
 * half a minute. So if no member with our name answers at the old address, we say goodbye on its behalf.
 *
 * If one does answer, two processes have the same name, and one of them has to change it. That should be the one
 * that has just started, because the other one may be sending notifications. So a member that has run for a
 * while asks a second time later, when the new one has usually given way.
 */
import type { Cancel, HostPort, MonoMs, Seams } from '@tocsin/kernel';

interface OldSelfDeps extends Pick<Seams, 'clock' | 'timers'> {
  /** Whether a member with our name answers at the address. Never rejects. */
  isAlive(address: HostPort): Promise<boolean>;
  /** Says goodbye for the old address, then announces the new one. */
  takeOver(incarnation: number): void;
  /** Two members really use the same name. */
  onDuplicateName(address: HostPort): void;
  /** Starts another push/pull. A peer that considers the old address dead accepts the new one only later. */
  exchangeAgain(): void;
}

/** Old gossip about the previous address continues for a while. */
const QUIET_MS = 5000;
/** A member counts as new for this long after its start. */
const NEW_MS = 5000;

export class OldSelf {
  readonly #deps: OldSelfDeps;
  readonly #startedAt: MonoMs;
  #isBusy = false;
  #cancel: Cancel = () => undefined;

  constructor(deps: OldSelfDeps) {
    this.#deps = deps;
    this.#startedAt = deps.clock.mono();
  }

  /** A push/pull showed that a peer knows us at `address`, as alive, suspect or dead. */
  onPeerRecord(address: HostPort, incarnation: number, isDead: boolean): void {
    if (this.#isBusy) return;
    if (isDead) return this.#wait(() => this.#deps.exchangeAgain());
    this.#ask(address, () => this.#deps.takeOver(incarnation));
  }

  /** Gossip mentioned the address. It may be outdated, so we never say goodbye because of it. */
  onGossip(address: HostPort): void {
    if (!this.#isBusy) this.#ask(address, () => undefined);
  }

  stop(): void {
    this.#isBusy = true;
    this.#cancel();
  }

  #ask(address: HostPort, whenGone: () => void, isSecondTime = false): void {
    this.#isBusy = true;
    void this.#deps.isAlive(address).then((isAlive) => {
      const isNew = this.#deps.clock.mono() - this.#startedAt < NEW_MS;
      if (isAlive && !isNew && !isSecondTime)
        return this.#wait(() => this.#ask(address, () => undefined, true));
      if (isAlive) this.#deps.onDuplicateName(address);
      else whenGone();
      // Gossip can be lost, or be handled in the wrong order. Only a push/pull shows what a peer now believes.
      this.#wait(isAlive ? () => undefined : () => this.#deps.exchangeAgain());
    });
  }

  #wait(then: () => void): void {
    this.#isBusy = true;
    this.#cancel = this.#deps.timers.after(QUIET_MS, () => {
      this.#isBusy = false;
      then();
    });
  }
}
