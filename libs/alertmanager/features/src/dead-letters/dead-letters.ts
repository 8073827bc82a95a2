/**
 * @module alertmanager-features/dead-letters/dead-letters
 *
 * Keeps track of notifications that integrations gave up. After each flush of the group, it decides whether a
 * notification was delivered meanwhile, may still be delivered, or is a dead letter. All of them are in the
 * state store. Only those whose group still exists are in memory, too. Replicas that share a store write the
 * same row.
 */
import {
  stampAfter,
  TenantStates,
  type DraftedNotification,
  type Group,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { NflogEntry, NotifyOutcome } from '@tocsin/contracts';
import { messageOf, type StateRow } from '@tocsin/kernel';
import { isSameReceiver, type AlertHash, type Instant } from '@tocsin/model';
import { deadLetterMetrics as metrics } from './dead-letter-metrics.ts';
import { fateOf, letterAlertsMax, letterOfRow, letterRow, type Letter } from './dead-letter.ts';

/** Limit for each tenant, both in memory and in the store. */
const lettersMax = 1_000;

type Deps = TenantAlertmanager['parts'] & Pick<TenantAlertmanager, 'log'>;

/** A letter with its version in the store. */
interface Kept {
  readonly letter: Letter;
  readonly version: Instant;
}

export const deadLetterStates: TenantStates<DeadLetters> = new TenantStates();
export const deadLettersOf: TenantStates<DeadLetters>['of'] = deadLetterStates.of;

export class DeadLetters {
  readonly #deps: Deps;
  /** Letters whose group still exists, by group key. */
  readonly #open = new Map<string, readonly Kept[]>();
  #openCount = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  restore(rows: readonly StateRow[]): void {
    this.#adopt(this.#readable(rows));
  }

  #adopt(stored: readonly Kept[]): void {
    for (const kept of stored) {
      const { groupKey, id, state } = kept.letter;
      const known = this.#of(groupKey);
      if (state === 'ended' || known.some(({ letter }) => letter.id === id)) continue;
      this.#keep(groupKey, [...known, kept]);
    }
  }

  gaveUp(draft: DraftedNotification, payload: Letter['payload'], outcome: NotifyOutcome): void {
    const { clock, meter } = this.#deps;
    const { id, entry, firing, resolved, pending } = draft;
    const { receiver, loggedAs } = pending;
    const { group } = pending.context;
    const news = newsOf(draft, entry);
    // If a reminder fails, nobody misses anything new.
    if (news.length === 0) return;
    const before = this.#of(group.key);
    const same = before.find(({ letter }) => letter.id === id);
    if (same === undefined && this.#openCount >= lettersMax) return meter.add(metrics.discarded, 1, {});
    const { sendResolved } = pending.integration;
    const now = clock.wall();
    const letter: Letter = {
      id,
      state: outcome.status === 'failed' ? 'refused' : 'waiting',
      groupKey: group.key,
      routeId: group.route.id,
      receiver,
      ...(loggedAs === receiver ? {} : { loggedAs }),
      sendResolved,
      since: same?.letter.since ?? now,
      lastAt: now,
      failures: (same?.letter.failures ?? 0) + 1,
      failure: outcome.reason,
      error: outcome.error,
      statusCode: outcome.statusCode,
      ...(entry === undefined ? {} : { against: entry.at }),
      news: news.slice(0, letterAlertsMax),
      payload,
      alertsLeftOut: (payload.omitted?.firing ?? 0) + (payload.omitted?.resolved ?? 0),
    };
    // This letter replaces earlier ones if it contains all of their alerts.
    const said = new Set(sendResolved ? [...firing, ...resolved] : firing);
    const isReplaced = ({ letter: earlier }: Kept): boolean =>
      earlier.id !== id &&
      isSameReceiver(earlier.loggedAs ?? earlier.receiver, loggedAs) &&
      earlier.news.every((alert) => said.has(alert));
    for (const earlier of before.filter(isReplaced)) this.#write(earlier, true);
    const left = before.filter((each) => each !== same && !isReplaced(each));
    this.#keep(group.key, [...left, this.#write({ letter, version: same?.version ?? NEVER })]);
    if (letter.state === 'refused' && same?.letter.state !== 'refused') this.#report(letter);
  }

  /** To be called after a flush, or when the group was deleted. */
  settle({ key, alerts }: Pick<Group, 'key' | 'alerts'>): void {
    const open = this.#of(key);
    if (open.length === 0) return;
    const present = new Set([...alerts.values()].map(({ labels }) => labels.hash));
    this.#keep(
      key,
      open.filter((kept) => this.#isOpen(kept, (alert) => present.has(alert))),
    );
  }

  /** To be called after a restart or a reload, because groups may have been deleted without a flush. */
  settleAll(groups: readonly Group[]): void {
    const byKey = new Map(groups.map((group) => [group.key, group]));
    for (const key of this.#open.keys()) this.settle(byKey.get(key) ?? { key, alerts: new Map() });
  }

  #isOpen(kept: Kept, isKept: (alert: AlertHash) => boolean): boolean {
    const { letter } = kept;
    const fate = fateOf(
      letter,
      this.#deps.log.nflog.get(letter.groupKey, letter.loggedAs ?? letter.receiver),
      isKept,
    );
    if (fate === 'delivered') this.#write(kept, true);
    if (fate === 'ended' && letter.state === 'waiting') {
      const ended: Letter = { ...letter, state: 'ended' };
      this.#write({ ...kept, letter: ended });
      this.#report(ended);
    }
    return fate === 'open';
  }

  #report({ id, groupKey, routeId, receiver, state, error, news }: Letter): void {
    const { tenant, emit, logger, meter } = this.#deps;
    const why = state === 'ended' ? 'ended' : 'refused';
    meter.add(metrics.letters, 1, { why });
    emit(tenant, {
      type: 'dead-letter',
      groupKey,
      routeId,
      receiver,
      notificationId: id,
      why,
      error,
      firing: news,
    });
    logger.error(
      'Notification could not be delivered and is now a dead letter; see `tocsin deadletter list`',
      {
        id,
        why,
        receiver: receiver.groupName,
        integration: receiver.integration,
        err: error,
      },
    );
  }

  /**
   * Returns all letters, oldest first, including waiting ones. Rejects with AppError `unavailable` if the
   * store is unreachable.
   */
  async list(): Promise<readonly Letter[]> {
    return (await this.#stored()).map(({ letter }) => letter);
  }

  /** Does nothing if there is no such letter. */
  async drop(id: string): Promise<void> {
    const kept = (await this.#stored()).find(({ letter }) => letter.id === id);
    if (kept === undefined) return;
    const { groupKey } = kept.letter;
    this.#keep(
      groupKey,
      this.#of(groupKey).filter(({ letter }) => letter.id !== id),
    );
    await this.#store(kept, true).stored;
  }

  /** The notifications of a group that were given up and may still be delivered, or were refused for good. */
  openOf(groupKey: string): readonly Letter[] {
    return this.#of(groupKey).map(({ letter }) => letter);
  }

  async #stored(): Promise<readonly Kept[]> {
    const { store, clock, tenant } = this.#deps;
    const rows = await store.load('dead-letter', clock.wall());
    return this.#readable(rows.filter((row) => row.tenant === tenant)).toSorted(
      (left, right) => left.letter.since - right.letter.since,
    );
  }

  /** Deletes the oldest letters above the limit, and takes over those of replicas that are gone. */
  async collectGarbage(groups: readonly Group[]): Promise<void> {
    const stored = await this.#stored();
    const tooMany = stored.slice(0, Math.max(0, stored.length - lettersMax));
    for (const kept of tooMany) this.#write(kept, true);
    if (tooMany.length > 0) this.#deps.meter.add(metrics.discarded, tooMany.length, {});
    this.#adopt(stored.slice(tooMany.length));
    this.settleAll(groups);
  }

  #of(groupKey: string): readonly Kept[] {
    return this.#open.get(groupKey) ?? [];
  }

  #keep(groupKey: string, letters: readonly Kept[]): void {
    this.#openCount += letters.length - this.#of(groupKey).length;
    if (letters.length === 0) this.#open.delete(groupKey);
    else this.#open.set(groupKey, letters);
  }

  #readable(rows: readonly StateRow[]): readonly Kept[] {
    return rows.flatMap((row) => {
      try {
        const version = { seconds: row.seconds, nanos: row.nanos, offsetMinutes: 0 };
        const letter = letterOfRow(row);
        return letter === undefined ? [] : [{ letter, version }];
      } catch (error) {
        this.#deps.logger.error('Cannot read a stored dead letter; ignoring it', {
          key: row.key,
          err: messageOf(error),
        });
        return [];
      }
    });
  }

  #write(kept: Kept, isGone = false): Kept {
    const { written, stored } = this.#store(kept, isGone);
    stored.catch((error: unknown) =>
      this.#deps.logger.warn('Cannot store dead letter', { id: kept.letter.id, err: messageOf(error) }),
    );
    return written;
  }

  #store({ letter, version }: Kept, isGone: boolean): { written: Kept; stored: Promise<void> } {
    const { clock, committer, tenant } = this.#deps;
    const next = stampAfter({ at: version }, clock.wall());
    const stored = committer.write('dead-letter', letterRow(tenant, letter, next, isGone));
    return { written: { letter, version: next }, stored };
  }
}

const NEVER: Instant = { seconds: 0, nanos: 0, offsetMinutes: 0 };

/** Changes that the receiver was not notified of yet. */
function newsOf(
  { firing, resolved }: Pick<DraftedNotification, 'firing' | 'resolved'>,
  entry: NflogEntry | undefined,
): readonly AlertHash[] {
  const known = new Set(entry?.firing);
  return [...firing.filter((alert) => !known.has(alert)), ...resolved.filter((alert) => known.has(alert))];
}
