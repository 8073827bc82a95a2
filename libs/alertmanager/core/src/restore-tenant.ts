/** Reads the state of a tenant from the store, before any notification is sent. */
import {
  delay,
  messageOf,
  type StateKind,
  type StateRow,
  type StateStore,
  type WallMs,
} from '@tocsin/kernel';
import type { Alert } from '@tocsin/model';
import { alertOfRow, endOfRow } from './alerts/alert-state.ts';
import { believedState } from './alerts/believed-state.ts';
import type { AlertMemory, MemoryAccount } from './memory/alert-memory.ts';
import type { LastingState, RunningConfiguration } from './running-configuration.ts';

/** Limit for restored alerts that are read, or passed to their groups, in one turn. */
const RESTORED_IN_TURN = 2_000;

interface Restore {
  readonly memory: AlertMemory;
  readonly account: MemoryAccount;
  readonly resolveTimeoutMs: number;
  readonly onAlert: (alert: Alert) => void;
  /** Called in the turn in which the last alert was restored. */
  readonly onRestored: () => void;
}

type Store = Pick<StateStore, 'load'>;

const loader =
  ({ tenant }: LastingState, store: Store, now: WallMs) =>
  async (kind: StateKind): Promise<readonly StateRow[]> =>
    (await store.load(kind, now)).filter((row) => row.tenant === tenant);

/** Rejects with AppError `unavailable` if the store cannot be read. */
export async function restoreTenant(state: LastingState, store: Store, restore: Restore): Promise<void> {
  const { alerts, hooks, log, parts, records, schedules } = state;
  const load = loader(state, store, parts.clock.wall());
  const [nflog, silences, alertRows] = [await load('nflog'), await load('silence'), await load('alert')];
  schedules.restore(await load('group'));
  await hooks.restore(load);
  records.restore(await load('record'));
  log.restore(nflog, silences);
  await restoreAlerts(state, alertRows, restore);
  restore.onRestored();
  parts.logger.info('State restored', {
    alerts: alerts.size,
    groups: schedules.former.size,
    nflog: nflog.length,
    silences: log.silences.size,
  });
  void parts.store.whenComplete?.()?.then(() => restoreLate(state));
}

/** Judges each restored alert by the merged log, and passes it to its groups. This takes several turns. */
export async function releaseRestored(
  { alerts, parts: { clock, timers }, schedules }: LastingState,
  entriesOf: RunningConfiguration['entriesOfRestored'],
  toInhibitor: (alert: Alert) => void,
): Promise<void> {
  const collected = schedules.former.collectedTimes();
  const released = alerts.restored.release(
    (restored) =>
      believedState(
        restored,
        entriesOf(restored),
        clock.wall(),
        collected.get(restored.alert.labels.fingerprint),
      ),
    toInhibitor,
  );
  for (let count = 1; released.next().done !== true; count++)
    if (count % RESTORED_IN_TURN === 0) await delay(timers, 0);
  schedules.restore();
}

/** Adds silences, records and log entries from a database that was unreachable at the start. */
async function restoreLate(state: LastingState): Promise<void> {
  if (state.stay.isOver) return;
  const { clock, logger, store } = state.parts;
  const load = loader(state, store, clock.wall());
  try {
    state.log.restoreLate(...(await Promise.all([load('nflog'), load('silence')])));
    state.records.restore(await load('record'));
  } catch (error) {
    logger.error('Cannot read state from the database; restart this replica to try again', {
      err: messageOf(error),
    });
  }
}

/** Adds as many stored alerts as fit into the memory. This takes several turns, since there may be 100,000. */
async function restoreAlerts(
  { alerts, parts: { logger, timers }, schedules, tenant }: LastingState,
  rows: readonly StateRow[],
  { account, memory: { leftOut }, onAlert, resolveTimeoutMs }: Restore,
): Promise<void> {
  let { count, endsAt } = leftOut.get(tenant) ?? { count: 0, endsAt: 0 };
  leftOut.delete(tenant);
  const groups = Math.min(schedules.former.size, rows.length);
  let isRestFitting: boolean | undefined;
  for (const [index, row] of rows.entries()) {
    if (index > 0 && index % RESTORED_IN_TURN === 0) await delay(timers, 0);
    try {
      const alert = alerts.restore(
        alertOfRow(row),
        resolveTimeoutMs,
        () => (isRestFitting ??= account.canHoldAll(readableAlerts(rows.slice(index)), groups)),
      );
      if (alert !== undefined) onAlert(alert);
      else [count, endsAt] = [count + 1, Math.max(endsAt, endOfRow(row))];
    } catch (error) {
      logger.error('Cannot read a stored alert; ignoring it', { key: row.key, err: messageOf(error) });
    }
  }
  if (count > 0) alerts.onLeftOut({ count, endsAt });
}

function* readableAlerts(rows: readonly StateRow[]): Generator<Alert> {
  for (const row of rows) {
    try {
      yield alertOfRow(row).alert;
    } catch {
      // The restore reports this row when it reaches it.
    }
  }
}
