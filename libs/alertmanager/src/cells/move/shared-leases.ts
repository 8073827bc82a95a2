/**
 * @module alertmanager/cells/move/shared-leases
 *
 * Keeps two cells from sending the same notification. Copies of the table differ for seconds, so both may believe
 * that they lead, or that they follow. Therefore this does not depend on who leads. A replica that has won the lease
 * in its own cell asks the replicas of the other one, and sends only if none of them is sending. If two ask at the same
 * time, the cell whose name sorts first wins. The answers bring the log entry of what was just sent.
 *
 * A sender in the other cell appears as the holder of the lease, so the core waits for it, and takes over from it, as
 * it does for a peer. A replica that does not answer in time consents: a duplicate is better than no notification.
 */
import { leaseKey, type NflogEntry } from '@tocsin/alerting';
import type { Attempt, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { EntryStamp, LeaseKey, Leases } from '@tocsin/cluster';
import { delay, inBackground, type Cancel, type MonoMs, type Timers } from '@tocsin/kernel';
import type { ReceiverRef } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { CellReplica } from '../cell-links.ts';
import { readLogEntry, writtenLogEntry, type CopiedState } from './copied-state.ts';
import { isAnswer, type Ask, type Input, type Output } from './link.ts';

/** This must fit into the allowance of a notification, together with the claim in the own cell. */
const CLAIM_MS = 2_000;
const ASK_AGAIN_MS = 500;
/** By then the regular comparison has copied a log entry, and the core has taken over from a sender that hangs. */
const REMEMBERED_MS = 120_000;

type Holder = NonNullable<ReturnType<Leases['holderOf']>>;

interface Deps {
  readonly tenant: TenantAlertmanager;
  readonly cell: string;
  readonly timers: Timers;
  readonly state: CopiedState;
  readonly ask: Ask;
  readonly isShared: () => boolean;
  /** The replicas of other cells, without those that have stopped answering. */
  readonly replicas: () => readonly CellReplica[];
}

export class SharedLeases implements Leases {
  /** When this replica last ended an attempt to send. */
  sentAt: MonoMs = -Infinity;
  readonly #deps: Deps;
  readonly #own: Leases;
  /** These are also kept outside of a move, because one may begin while a request is under way. */
  readonly #sending = new Set<LeaseKey>();
  readonly #claims = new Map<LeaseKey, { isAsking: boolean; lostTo: string | undefined }>();
  readonly #holders = new Map<LeaseKey, Holder>();
  readonly #watchers = new Map<LeaseKey, Set<() => void>>();
  /** The recent deliveries, oldest first. */
  readonly #delivered = new Map<LeaseKey, { at: MonoMs; groupKey: string; receiver: ReceiverRef }>();

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#own = deps.tenant.parts.cluster.leases;
  }

  get isSending(): boolean {
    return this.#sending.size > 0;
  }

  get mustClaim(): boolean {
    return this.#own.mustClaim || this.#deps.isShared();
  }

  holderOf(key: LeaseKey): Holder | undefined {
    return this.#own.holderOf(key) ?? this.#holders.get(key);
  }

  keysOfPeers(): readonly LeaseKey[] {
    return [...this.#own.keysOfPeers(), ...this.#holders.keys()];
  }

  failureOf(peer: string, key: LeaseKey): ReturnType<Leases['failureOf']> {
    return this.#own.failureOf(peer, key);
  }

  hasGivenUp(key: LeaseKey): boolean {
    return this.#own.hasGivenUp(key);
  }

  take(key: LeaseKey): void {
    this.#claims.delete(key);
    this.#sending.add(key);
    this.#own.take(key);
  }

  claim(key: LeaseKey, isTakeOver = false): true | Promise<boolean> {
    const inCell = this.#own.claim(key, isTakeOver);
    if (inCell !== true || this.#deps.isShared()) return this.#claimInBoth(key, inCell, isTakeOver);
    this.#sending.add(key);
    return true;
  }

  release(key: LeaseKey): void {
    this.#end(key);
    this.#own.release(key);
  }

  giveUp(key: LeaseKey, pauseMs: number): void {
    this.#end(key);
    this.#own.giveUp(key, pauseMs);
  }

  delivered(key: LeaseKey, notificationId: string, entry: EntryStamp): void {
    this.#end(key);
    this.#own.delivered(key, notificationId, entry);
  }

  watch(key: LeaseKey, onChange: () => void): Cancel {
    const cancel = this.#own.watch(key, onChange);
    const watchers = this.#watchers.get(key) ?? new Set();
    this.#watchers.set(key, watchers.add(onChange));
    return () => {
      cancel();
      if (watchers.delete(onChange) && watchers.size === 0) this.#watchers.delete(key);
    };
  }

  /** To be called when the turns of this cell may have come closer. */
  wakeAll(): void {
    for (const key of [...this.#watchers.keys()]) this.#wake(key);
  }

  onAttempt({ groupKey, notification, outcome, receiver: named }: Attempt): void {
    if (outcome.status !== 'delivered' || !this.#deps.isShared()) return;
    const { parts, tenant } = this.#deps.tenant;
    const receiver = notification?.pending.loggedAs ?? named;
    const key = leaseKey(tenant, groupKey, receiver);
    const at = parts.clock.mono();
    this.#delivered.delete(key);
    this.#delivered.set(key, { at, groupKey, receiver });
    for (const [each, delivery] of this.#delivered) {
      if (at - delivery.at < REMEMBERED_MS) break;
      this.#delivered.delete(each);
    }
  }

  /** Answers a replica of the cell `from`. */
  answer({ key, isClaim }: Input<'lease'>, from: string): Output<'lease'> {
    const claim = this.#claims.get(key);
    const isAsking = claim?.isAsking === true;
    const yields = isAsking && isClaim && compareUtf8(from, this.#deps.cell) < 0;
    if (yields) claim.lostTo = from;
    const entry = this.#entryOf(key);
    return {
      isBusy: this.#sending.has(key) || (isAsking && !yields),
      entry: entry && writtenLogEntry(entry),
    };
  }

  #entryOf(key: LeaseKey): NflogEntry | undefined {
    const delivery = this.#delivered.get(key);
    return delivery && this.#deps.tenant.log.nflog.get(delivery.groupKey, delivery.receiver);
  }

  async #claimInBoth(key: LeaseKey, inCell: true | Promise<boolean>, isTakeOver: boolean): Promise<boolean> {
    const claim = { isAsking: false, lostTo: undefined as string | undefined };
    this.#claims.set(key, claim);
    const isWonInCell = await inCell;
    claim.isAsking = isWonInCell && this.#deps.isShared();
    const busy = claim.isAsking ? await this.#busyReplicas(key, true) : [];
    // `take` or `release` has ended the claim, because the notification could not wait any longer.
    if (this.#claims.get(key) !== claim) return false;
    this.#claims.delete(key);
    if (!isWonInCell) return false;
    const tooSlow = isTakeOver ? this.#holders.get(key)?.peer : undefined;
    const winner = busy.find((name) => name !== tooSlow) ?? claim.lostTo;
    if (winner === undefined) {
      this.#sending.add(key);
      return true;
    }
    this.#own.release(key);
    const { timers } = this.#deps;
    const { clock } = this.#deps.tenant.parts;
    const known = this.#holders.get(key);
    if (known?.peer !== winner) this.#holders.set(key, { peer: winner, since: clock.mono() });
    if (known === undefined) inBackground(timers, () => this.#awaitRelease(key));
    return false;
  }

  async #awaitRelease(key: LeaseKey): Promise<void> {
    const { timers } = this.#deps;
    const { clock } = this.#deps.tenant.parts;
    const until = clock.mono() + REMEMBERED_MS;
    do await delay(timers, ASK_AGAIN_MS);
    while (clock.mono() < until && (await this.#busyReplicas(key, false)).length > 0);
    this.#holders.delete(key);
    this.#wake(key);
  }

  async #busyReplicas(key: LeaseKey, isClaim: boolean): Promise<readonly string[]> {
    const { ask, replicas, state } = this.#deps;
    const answers = await Promise.all(
      replicas().map((each) => ask(each, 'lease', { key, isClaim }, CLAIM_MS)),
    );
    return answers.filter(isAnswer).flatMap(({ output, replica }) => {
      if (output?.entry !== undefined) state.takeEntries('n', [readLogEntry(output.entry)], replica);
      return output?.isBusy === true ? [replica] : [];
    });
  }

  #end(key: LeaseKey): void {
    this.#claims.delete(key);
    if (this.#sending.delete(key)) this.sentAt = this.#deps.tenant.parts.clock.mono();
  }

  #wake(key: LeaseKey): void {
    for (const onChange of [...(this.#watchers.get(key) ?? [])]) onChange();
  }
}
