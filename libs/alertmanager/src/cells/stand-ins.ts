/**
 * @module alertmanager/cells/stand-ins
 *
 * If alerts cannot be handed to the cell of their tenant, this cell runs the tenant for a while and notifies them
 * itself. Such a stand-in has only the alerts that reach it, so it never sends "resolved", and it writes none of the
 * owner's state.
 *
 * It reads the owner's silences, acknowledgements and notification log from the database, if there is one. Without them
 * it sends duplicates, but misses nothing.
 *
 * Every few seconds it tries to hand its alerts back, together with what it has notified, and stops once the owner has
 * them all. So an alert that still waits for its first notification is not lost, and the owner sends the "resolved".
 * Until then, the owner gets the same through the database (stand-in-rows.ts). If that fails, too, the owner may send a
 * false "resolved". The stand-in cannot know that, so it repeats its firing alerts early.
 *
 * Why: docs/adr/0181-cells-forward-or-stand-in.md
 */
import { isEndedBySender, type StandInMessage } from '@tocsin/alerting';
import {
  entriesOf,
  every,
  refsOf,
  type AlertmanagerCore,
  type AlertmanagerParts,
  type Group,
  type Hooks,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import {
  AppError,
  inBackground,
  messageOf,
  withTimeout,
  type Cancel,
  type StateKind,
  type StateRow,
  type StateStore,
} from '@tocsin/kernel';
import { msOf, type Alert, type Fingerprint, type Tenant } from '@tocsin/model';
import { cellMetrics } from './cell-metrics.ts';
import type { CellRows } from './cell-rows.ts';
import {
  byTenant,
  entryKeyOf,
  handedAlert,
  takeBack,
  type HandedAlert,
  type KnownAlert,
} from './handed-alerts.ts';
import type { OwnerMethod, Owners } from './owners.ts';
import { ROWS_TICK_MS, StandInReader, StandInWriter } from './stand-in-rows.ts';

const HAND_BACK_MS = 5_000;
/** The flood that has stopped one cell must not fill the next one. */
const ALERTS_MAX = 10_000;
const ALERTS_IN_CALL = 500;
const CHARS_IN_CALL = 2_000_000;
/** The rows of the owners are read once for all stand-ins, and then used for this long. */
const ROWS_KEPT_MS = 15_000;
/** This covers all kinds of rows. A sender may have waited 5 seconds for the owner, and Prometheus gives up after 10. */
const ROWS_WAIT_MS = 4_000;
const OWNERS_KINDS: readonly StateKind[] = ['nflog', 'silence', 'record'];

const handBack: OwnerMethod<readonly HandedAlert[], true> = { name: 'hand-back' };

interface Notified {
  /** The last version, for the time after the tenant has deleted it. */
  alert: Alert;
  readonly messages: Map<string, StandInMessage>;
}

interface StandIn {
  /** This is still read after it has stopped, if the tenant has come to this cell. */
  tenant?: TenantAlertmanager;
  readonly notified: Map<Fingerprint, Notified>;
  readonly writer: StandInWriter;
  /** Counts the requests that have begun and those that have ended. */
  begun: number;
  ended: number;
  isHandingBack: boolean;
}

export class StandIns {
  readonly #parts: AlertmanagerParts;
  readonly #rows: CellRows;
  readonly #active = new Map<Tenant, StandIn>();
  readonly #reader = new StandInReader();
  readonly #read = new Map<StateKind, Promise<ReadonlyMap<Tenant, readonly StateRow[]>>>();

  constructor(parts: AlertmanagerParts, rows: CellRows) {
    this.#parts = parts;
    this.#rows = rows;
    parts.meter.declare(cellMetrics);
  }

  has(tenant: Tenant): boolean {
    return this.#active.has(tenant);
  }

  /** Starts a stand-in if there is none, and then lets `receive` give it alerts. */
  async take<T>(
    { tenants }: AlertmanagerCore,
    name: Tenant,
    why: unknown,
    receive: () => Promise<T>,
  ): Promise<T> {
    let standIn = this.#active.get(name);
    if (standIn === undefined) {
      const writer = new StandInWriter(name);
      standIn = { notified: new Map(), writer, begun: 0, ended: 0, isHandingBack: false };
      this.#active.set(name, standIn);
      this.#parts.logger.warn(
        'Cannot hand alerts to their cell; notifying them from here, without "resolved". Check that cell',
        { tenant: name, err: messageOf(why) },
      );
      for (const kind of OWNERS_KINDS) void this.#rowsOf(kind);
    }
    standIn.begun++;
    try {
      await tenants.settle(name);
      const tenant = tenants.of(name);
      if (tenant.role === 'stand-in')
        tenant.limits = { ...tenant.limits, alerts: Math.min(tenant.limits.alerts || Infinity, ALERTS_MAX) };
      return await receive();
    } finally {
      standIn.ended++;
    }
  }

  ownersRows(tenant: Tenant): Pick<StateStore, 'load'> {
    const { clock } = this.#parts;
    const deadline = clock.mono() + ROWS_WAIT_MS;
    return {
      load: async (kind) =>
        (this.has(tenant) && OWNERS_KINDS.includes(kind)
          ? (await this.#rowsOf(kind, Math.max(0, deadline - clock.mono()))).get(tenant)
          : undefined) ?? [],
    };
  }

  hooksOf(tenant: TenantAlertmanager): Hooks {
    if (tenant.role === 'owner' && this.#rows.ofStandIns !== undefined)
      return { beforeFlush: (isEnd) => this.#reader.catchUp(this.#parts, isEnd) };
    const standIn = this.#active.get(tenant.tenant);
    if (tenant.role !== 'stand-in' || standIn === undefined) return {};
    standIn.tenant = tenant;
    const { clock } = this.#parts;
    const begunAt = clock.mono();
    return {
      // The stored log entries are older, and a short outage must not repeat them all.
      repeatsWithinMs: ({ standInRepeatMs = Infinity }) =>
        clock.mono() - begunAt >= standInRepeatMs ? standInRepeatMs : undefined,
      // The log may be older than the owner's last "resolved".
      hasNewEpisode: (alerts, since) =>
        alerts.some(({ alert, isResolved }) => {
          const startedAt = msOf(alert.startsAt);
          return !isResolved && startedAt > since && startedAt <= clock.wall();
        }),
      on: {
        flushed: ({ group }) => noteMessages(standIn, group),
        'alerts-deleted': ({ alerts }) => {
          for (const alert of alerts) {
            const notified = standIn.notified.get(alert.labels.fingerprint);
            if (notified !== undefined) notified.alert = alert;
            // The owner may have notified it, and needs its end, too.
            else if (isEndedBySender(alert) && standIn.notified.size < ALERTS_MAX / 2)
              standIn.notified.set(alert.labels.fingerprint, { alert, messages: new Map() });
          }
        },
      },
    };
  }

  /** Hands alerts back regularly, and takes those that other cells hand back. */
  start(core: AlertmanagerCore, owners: Owners): Cancel {
    const { timers } = this.#parts;
    owners.answer(handBack, (tenant, alerts) => takeIfReady(core, tenant, alerts));
    const store = this.#rows.ofStandIns;
    const stopExchanging =
      store &&
      every(timers, ROWS_TICK_MS, () => {
        inBackground(timers, () => this.#reader.read(core, store));
        for (const standIn of this.#active.values())
          inBackground(timers, () => standIn.writer.write(core, store, () => knownAlerts(standIn)));
      });
    const stopHandingBack = every(timers, HAND_BACK_MS, () => {
      for (const [name, standIn] of this.#active)
        if (!standIn.isHandingBack) inBackground(timers, () => this.#handBack(core, owners, name, standIn));
    });
    return () => {
      stopExchanging?.();
      stopHandingBack();
    };
  }

  async #handBack(core: AlertmanagerCore, owners: Owners, name: Tenant, standIn: StandIn): Promise<void> {
    standIn.isHandingBack = true;
    try {
      const { ended } = standIn;
      for (const value of core.tenants.has(name) ? this.#pagesOf(standIn) : [])
        await owners.toAll(name, handBack, { value }, () => takeIfReady(core, name, value));
      if (standIn.begun !== ended) return;
      this.#active.delete(name);
      this.#parts.logger.info('The cell of a tenant has taken its alerts again', { tenant: name });
      await core.tenants.settle(name);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      await this.#readChanges(core.tenants.find(name));
    } finally {
      standIn.isHandingBack = false;
    }
  }

  /** The first page is empty, so that trying costs nothing while the owner is unreachable. */
  *#pagesOf(standIn: StandIn): Generator<readonly HandedAlert[]> {
    yield [];
    const { tenant } = standIn;
    if (tenant?.isStarted === true)
      for (const group of tenant.dispatcher.groups) noteMessages(standIn, group);
    let page: HandedAlert[] = [];
    let chars = 0;
    for (const known of knownAlerts(standIn)) {
      const handed = handedAlert(known, this.#parts.clock.wall());
      page.push(handed);
      chars += handed.copy.length;
      if (page.length < ALERTS_IN_CALL && chars < CHARS_IN_CALL) continue;
      yield page;
      [page, chars] = [[], 0];
    }
    if (page.length > 0) yield page;
  }

  /** The owner may be running, and people may expire a silence there. */
  async #readChanges(tenant: TenantAlertmanager | undefined): Promise<void> {
    if (tenant?.role !== 'stand-in') return;
    const [silences, records] = await Promise.all([this.#rowsOf('silence'), this.#rowsOf('record')]);
    if (tenant.running.stop.reason !== undefined) return;
    tenant.log.restoreLate([], silences.get(tenant.tenant) ?? []);
    tenant.records.restore(records.get(tenant.tenant) ?? []);
  }

  /** Resolves with no rows if the database does not answer in time. */
  #rowsOf(kind: StateKind, waitMs = ROWS_WAIT_MS): Promise<ReadonlyMap<Tenant, readonly StateRow[]>> {
    const { clock, timers } = this.#parts;
    let read = this.#read.get(kind);
    if (read === undefined) {
      read = this.#rows.ofAllCells(kind, clock.wall()).then(byTenant, () => new Map());
      this.#read.set(kind, read);
      timers.after(ROWS_KEPT_MS, () => this.#read.delete(kind));
    }
    return withTimeout(timers, waitMs, 'the database', read).catch(() => new Map());
  }
}

/** The stand-in stops after this, so it rejects with AppError `unavailable` until the owner can notify. */
async function takeIfReady(
  core: AlertmanagerCore,
  name: Tenant,
  handed: readonly HandedAlert[],
): Promise<{ readonly value: true }> {
  if (!core.isReady) throw new AppError('unavailable', 'the alertmanager is starting');
  await takeBack(core, core.tenantOf(name).tenant, handed);
  return { value: true };
}

/** Every replica of this cell reads the same log, so it does not matter which of them hands an alert back first. */
function noteMessages({ notified, tenant }: StandIn, { alerts, key, route }: Group): void {
  if (tenant === undefined) return;
  const refs = tenant.running.fallbackChainOf(route.receiver).flatMap(refsOf);
  for (const entry of entriesOf(tenant.log.nflog, key, refs)) {
    // The owner has written this one.
    if (tenant.log.originOf(entry)?.isRestored === true) continue;
    const message = {
      groupKey: key,
      receiver: entry.receiver,
      at: msOf(entry.at),
      expiresAt: msOf(entry.expiresAt),
    };
    const [entryKey, firing] = [entryKeyOf(message), new Set(entry.firing)];
    for (const [fingerprint, alert] of alerts) {
      if (!firing.has(alert.labels.hash) || (notified.size >= ALERTS_MAX && !notified.has(fingerprint)))
        continue;
      const messages = notified.get(fingerprint)?.messages ?? new Map<string, StandInMessage>();
      notified.set(fingerprint, { alert, messages: messages.set(entryKey, message) });
    }
  }
}

function knownAlerts({ notified, tenant }: StandIn): readonly KnownAlert[] {
  const peers = tenant?.alerts.peers;
  const deleted = [...notified].flatMap(([fingerprint, { alert }]) =>
    peers?.copyOf(fingerprint) === undefined
      ? [{ alert, changedAt: Math.floor(msOf(alert.updatedAt)), resendMs: 0 }]
      : [],
  );
  // An end in doubt must not fire in the owner for 15 minutes. Other timeouts stay postponed, as repeats may be late.
  const held = [...(peers?.copies() ?? [])].map((copy) =>
    peers?.isEndInDoubt(copy.alert.labels.fingerprint) === true ? (peers.offerOf(copy) ?? copy) : copy,
  );
  return [...held, ...deleted].map((copy) => ({
    copy,
    messages: [...(notified.get(copy.alert.labels.fingerprint)?.messages.values() ?? [])],
  }));
}
