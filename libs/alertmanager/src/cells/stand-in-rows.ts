/**
 * @module alertmanager/cells/stand-in-rows
 *
 * An owner that a stand-in cannot reach may still be running. It would report a group as resolved although the stand-in
 * has a further alert of it, and let alerts time out that only the stand-in receives. So the stand-in also leaves its
 * alerts in the database, with what it has notified, and the owner takes them from there.
 *
 * The owner never waits for the stand-in. If the stand-in dies, its alerts time out as those of any sender do. The
 * rows also outlive a restart of either cell.
 *
 * Why: docs/adr/0197-stand-ins-leave-their-alerts-in-the-database.md
 */
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { readCellInput } from '@tocsin/api';
import {
  AppError,
  delay,
  loadPageOf,
  messageOf,
  type MonoMs,
  type Seams,
  type StateRow,
  type StateStore,
} from '@tocsin/kernel';
import { instantOf, isResolvedAt, msOf, type Fingerprint, type Tenant } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { byTenant, handedAlert, takeBack, type HandedAlert, type KnownAlert } from './handed-alerts.ts';

export const ROWS_TICK_MS = 250;
const READ_EVERY_MS = 1_000;
const CATCH_UP_MS = 2_000;
/** Another cell stands in when this one has not answered for 5 seconds. */
const PAUSE_MS = 4_000;
const RETRY_MS = 5_000;
/** Reads and writes become rarer if they are larger than this. */
const ROWS_PER_MS = 5;
/** The end of a firing alert counts from the read, so that clocks do not matter. Therefore its row must be recent. */
const REWRITE_MS = 60_000;
/** By then the other replicas of the owner have read a row, too. */
const REMOVE_AFTER_MS = 30_000;
const KEPT_MS = 3_600_000;

export class StandInWriter {
  readonly #tenant: Tenant;
  /** Describes the stored version of each alert. */
  #written: ReadonlyMap<Fingerprint, string> = new Map();
  #nextAt: MonoMs = -Infinity;
  #isFailing = false;

  constructor(tenant: Tenant) {
    this.#tenant = tenant;
  }

  /** Stores the alerts that have changed, if it is time for that. */
  async write(
    { parts }: AlertmanagerCore,
    store: StateStore,
    all: () => readonly KnownAlert[],
  ): Promise<void> {
    const { clock, logger } = parts;
    if (clock.mono() < this.#nextAt) return;
    const now = clock.wall();
    const versions = new Map<Fingerprint, string>();
    const rows = all().flatMap((known): readonly StateRow[] => {
      const { alert } = known.copy;
      const { fingerprint } = alert.labels;
      const isOver = isResolvedAt(alert, now);
      // Senders repeat an end, and the owner would notify it again each time.
      const state = isOver ? 'over' : [msOf(alert.updatedAt), Math.floor(clock.mono() / REWRITE_MS)];
      const version = String([state, msOf(alert.startsAt), known.messages.map(({ at }) => at)]);
      versions.set(fingerprint, version);
      if (this.#written.get(fingerprint) === version) return [];
      const { seconds, nanos } = instantOf(now);
      const expiries = known.messages.map(({ expiresAt }) => expiresAt);
      const handed: HandedAlert = { ...handedAlert(known, now), ...(isOver && { encodedAt: now }) };
      // A replica that has restarted must not overwrite what it has notified before.
      const key = known.messages.length > 0 ? `${fingerprint}/notified` : fingerprint;
      const expiresAtMs = Math.ceil(Math.max(now + KEPT_MS, ...expiries));
      return [
        { tenant: this.#tenant, key, seconds, nanos, expiresAtMs, bytes: encodeUtf8(JSON.stringify(handed)) },
      ];
    });
    this.#nextAt = Infinity;
    let pauseMs = versions.size / ROWS_PER_MS;
    try {
      if (rows.length > 0) await store.merge('stand-in', rows);
      this.#written = versions;
      this.#isFailing = false;
    } catch (error) {
      pauseMs = RETRY_MS;
      if (!this.#isFailing)
        logger.warn(
          'Cannot store the alerts of a stand-in; their cell may report them as resolved. Check the database',
          { tenant: this.#tenant, err: messageOf(error) },
        );
      this.#isFailing = true;
    }
    this.#nextAt = clock.mono() + pauseMs;
  }
}

export class StandInReader {
  /** When this replica first took each version of a row. */
  #taken: ReadonlyMap<string, MonoMs> = new Map();
  #nextAt: MonoMs = -Infinity;
  #currentUntil: MonoMs = -Infinity;
  #ranAt: MonoMs = Infinity;
  #resumedAt: MonoMs = -Infinity;
  #isFailing = false;

  /**
   * Returns undefined unless a read is overdue. Then it resolves within 2 seconds. Firing alerts only wait right after a
   * pause of this process, when a stand-in may have notified them, so that a database that hangs delays no page.
   */
  catchUp({ clock, timers }: Seams, isEnd: boolean): Promise<void> | undefined {
    this.#checkForPause(clock.mono());
    if (!isEnd && clock.mono() > this.#resumedAt + CATCH_UP_MS) return undefined;
    const isOverdue = (): boolean => clock.mono() > this.#currentUntil;
    if (!isOverdue()) return undefined;
    return (async (): Promise<void> => {
      for (let leftMs = CATCH_UP_MS; leftMs > 0 && isOverdue(); leftMs -= ROWS_TICK_MS)
        await delay(timers, ROWS_TICK_MS);
    })();
  }

  /** Gives the tenants that this cell owns what stand-ins have stored for them, if it is time for that. */
  async read(core: AlertmanagerCore, store: StateStore): Promise<void> {
    const { clock, logger } = core.parts;
    const startedAt = clock.mono();
    this.#checkForPause(startedAt);
    if (startedAt < this.#nextAt) return;
    this.#nextAt = Infinity;
    let pauseMs = RETRY_MS;
    try {
      pauseMs = Math.max(READ_EVERY_MS, (await this.#takeAll(core, store)) / ROWS_PER_MS) - ROWS_TICK_MS;
      this.#isFailing = false;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (!this.#isFailing)
        logger.warn('Cannot read the alerts of stand-ins; trying again. Check the database', {
          err: messageOf(error),
        });
      this.#isFailing = true;
    } finally {
      this.#currentUntil = startedAt + pauseMs + READ_EVERY_MS;
      this.#nextAt = clock.mono() + pauseMs;
    }
  }

  #checkForPause(now: MonoMs): void {
    if (now - this.#ranAt > PAUSE_MS) this.#resumedAt = now;
    this.#ranAt = now;
  }

  /** Returns the number of rows that it has read. It reads page by page, because most may belong to other cells. */
  async #takeAll(core: AlertmanagerCore, store: StateStore): Promise<number> {
    const { clock } = core.parts;
    const taken = new Map<string, MonoMs>();
    const fresh: StateRow[] = [];
    const done: Omit<StateRow, 'bytes'>[] = [];
    let count = 0;
    // This includes the expired rows, which nothing else removes.
    const pageAfter = (last?: StateRow): Promise<readonly StateRow[]> =>
      loadPageOf(store, 'stand-in', 0, last);
    for (let page = await pageAfter(); page.length > 0; page = await pageAfter(page.at(-1))) {
      count += page.length;
      for (const row of page) {
        const { expiresAtMs, key, nanos, seconds, tenant } = row;
        const id = JSON.stringify([tenant, key, seconds, nanos]);
        const at = this.#taken.get(id);
        if (expiresAtMs <= clock.wall() || clock.mono() - (at ?? Infinity) > REMOVE_AFTER_MS)
          done.push({ expiresAtMs, key, nanos, seconds, tenant });
        else if (core.tenants.find(tenant)?.role !== 'owner') continue;
        else if (at === undefined) fresh.push(row);
        taken.set(id, at ?? clock.mono());
      }
    }
    for (const [tenant, own] of byTenant(fresh))
      await takeBack(
        core,
        tenant,
        own.flatMap((row) => readRow(core, row)),
      );
    this.#taken = taken;
    if (done.length > 0) await store.remove('stand-in', done);
    return count;
  }
}

function readRow({ parts }: AlertmanagerCore, { bytes, key, tenant }: StateRow): readonly HandedAlert[] {
  try {
    return [readCellInput('stand-in row', decodeUtf8(bytes)) as HandedAlert];
  } catch (error) {
    parts.logger.error('Cannot read an alert of a stand-in; ignoring it', {
      tenant,
      key,
      err: messageOf(error),
    });
    return [];
  }
}
