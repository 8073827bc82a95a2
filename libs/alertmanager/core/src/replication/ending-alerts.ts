/**
 * @module alertmanager-core/replication/ending-alerts
 *
 * Watches alerts that are about to time out although no sender has resolved them. Shortly before the end, it
 * asks the other replicas whether they know a later one. An alert continues for a few seconds while an answer
 * is missing.
 */
import { MAX_ALERT_RECORDS, type AlertMessageBody } from '@tocsin/cluster-core';
import type { Cancel, Clock, Timers, WallMs } from '@tocsin/kernel';
import { msOf, type Alert, type Fingerprint, type Tenant } from '@tocsin/model';
import { isEndedBySender } from '../alerts/replicated-alert.ts';
import type { AlertStore } from '../alerts/alert-store.ts';
import { statedOf } from '../alerts/postponed-timeouts.ts';

/** Longer than the interval in which all alerts are checked. */
export const WATCHED_MS = 17_000;
const ASKED_BEFORE_MS = 5_000;
const CHECK_MS = 1_000;
/** Limit for the alerts of one tenant in one question. The others follow a second later. */
const ASKED_AT_ONCE: number = MAX_ALERT_RECORDS;
/** Number of times that an unanswered question is sent. */
const ATTEMPTS = 6;
const EXTENDED_MS = 2_000;
/** Keeps these IDs apart from those of other questions, which start at 1. */
const FIRST_ID = 2 ** 40;

interface Deps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly alertsOf: (tenant: Tenant) => AlertStore | undefined;
  readonly peers: () => readonly string[];
  readonly ask: (peer: string, body: AlertMessageBody) => void;
}

interface Inquiry {
  readonly id: number;
  readonly at: WallMs;
  readonly tenant: Tenant;
  readonly fingerprints: readonly Fingerprint[];
  readonly unanswered: Set<string>;
  /** Alerts that continue until the answers arrive, with their original ends. */
  readonly extended: Map<Fingerprint, WallMs>;
  attempts: number;
}

export class EndingAlerts {
  readonly #deps: Deps;
  /** Watched alerts, with the end that was last asked about. */
  readonly #watched = new Map<Tenant, Map<Fingerprint, number | undefined>>();
  readonly #inquiries = new Map<number, Inquiry>();
  #lastId = FIRST_ID;
  #cancelCheck: Cancel | undefined;
  #onSettled: (() => void)[] = [];

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Does nothing if the end is not near, or if a sender has resolved the alert. */
  watch(tenant: Tenant, alert: Alert): void {
    if (msOf(alert.endsAt) - this.#deps.clock.wall() > WATCHED_MS || isEndedBySender(alert)) return;
    let watched = this.#watched.get(tenant);
    if (watched === undefined) this.#watched.set(tenant, (watched = new Map()));
    const { fingerprint } = alert.labels;
    if (!watched.has(fingerprint)) watched.set(fingerprint, undefined);
    this.#cancelCheck ??= this.#deps.timers.after(CHECK_MS, () => this.#check());
  }

  /** Returns when the question was first asked, or undefined if there is no question with this ID. */
  askedAt(id: number): WallMs | undefined {
    return this.#inquiries.get(id)?.at;
  }

  /** To be called after the later ends in the answer were applied. */
  onAnswer(peer: string, id: number): void {
    const inquiry = this.#inquiries.get(id);
    if (inquiry !== undefined) this.#settle(inquiry, peer);
  }

  onGone(peer: string): void {
    for (const inquiry of this.#inquiries.values()) this.#settle(inquiry, peer);
  }

  stop(): void {
    this.#cancelCheck?.();
    this.#watched.clear();
    this.#inquiries.clear();
  }

  /**
   * Asks at once about alerts that have ended. Resolves when all replicas have answered, or after `limitMs`.
   */
  async askNow(limitMs: number): Promise<void> {
    this.#cancelCheck?.();
    this.#check();
    if (this.#inquiries.size === 0) return;
    await new Promise<void>((resolve) => {
      const cancel = this.#deps.timers.after(limitMs, resolve);
      this.#onSettled.push(() => {
        cancel();
        resolve();
      });
    });
  }

  #settle(inquiry: Inquiry, peer: string): void {
    inquiry.unanswered.delete(peer);
    if (inquiry.unanswered.size === 0) this.#close(inquiry);
  }

  /** Restores the original end of alerts for which no replica knows a later one. */
  #close({ id, tenant, extended }: Inquiry): void {
    this.#inquiries.delete(id);
    const alerts = this.#deps.alertsOf(tenant);
    const now = this.#deps.clock.wall();
    for (const [fingerprint, end] of extended) {
      const copy = alerts?.peers.copyOf(fingerprint);
      if (copy?.isEndGuessed !== true) continue;
      alerts?.peers.moveEnd(fingerprint, end - now);
      // Another question about this end would extend the alert again, and so on forever.
      this.#watched.get(tenant)?.set(fingerprint, msOf(copy.alert.endsAt));
    }
    if (this.#inquiries.size === 0) for (const settled of this.#onSettled.splice(0)) settled();
  }

  #check(): void {
    this.#cancelCheck = undefined;
    for (const inquiry of this.#inquiries.values()) this.#repeat(inquiry);
    for (const [tenant, watched] of this.#watched) this.#checkTenant(tenant, watched);
    if (this.#watched.size > 0 || this.#inquiries.size > 0)
      this.#cancelCheck = this.#deps.timers.after(CHECK_MS, () => this.#check());
  }

  #checkTenant(tenant: Tenant, watched: Map<Fingerprint, number | undefined>): void {
    const now = this.#deps.clock.wall();
    const alerts = this.#deps.alertsOf(tenant);
    const fingerprints: Fingerprint[] = [];
    for (const [fingerprint, askedAbout] of watched) {
      const alert = alerts?.peers.copyOf(fingerprint)?.alert;
      const end = alert === undefined || isEndedBySender(alert) ? Infinity : msOf(statedOf(alert).endsAt);
      const isAsked = askedAbout === end;
      if (end - now > WATCHED_MS || (isAsked && end <= now)) watched.delete(fingerprint);
      else if (!isAsked && end - now <= ASKED_BEFORE_MS && fingerprints.length < ASKED_AT_ONCE) {
        watched.set(fingerprint, end);
        fingerprints.push(fingerprint);
      }
    }
    if (watched.size === 0) this.#watched.delete(tenant);
    const peers = this.#deps.peers();
    if (fingerprints.length === 0 || peers.length === 0) return;
    const inquiry = {
      id: ++this.#lastId,
      at: now,
      tenant,
      fingerprints,
      unanswered: new Set(peers),
      extended: new Map<Fingerprint, WallMs>(),
      attempts: 0,
    };
    this.#inquiries.set(inquiry.id, inquiry);
    this.#repeat(inquiry);
  }

  #repeat(inquiry: Inquiry): void {
    const { id, tenant, fingerprints, unanswered, extended } = inquiry;
    if (++inquiry.attempts > ATTEMPTS) return this.#close(inquiry);
    const alerts = this.#deps.alertsOf(tenant);
    const now = this.#deps.clock.wall();
    for (const fingerprint of fingerprints) {
      const alert = alerts?.peers.copyOf(fingerprint)?.alert;
      if (alert === undefined || isEndedBySender(alert) || msOf(alert.endsAt) - now > CHECK_MS) continue;
      if (!extended.has(fingerprint)) extended.set(fingerprint, msOf(alert.endsAt));
      alerts?.peers.moveEnd(fingerprint, EXTENDED_MS, true);
      // The extended end belongs to this question and must not cause another one.
      this.#watched.get(tenant)?.set(fingerprint, now + EXTENDED_MS);
    }
    for (const peer of unanswered) this.#deps.ask(peer, { type: 'ask-records', id, tenant, fingerprints });
  }
}
