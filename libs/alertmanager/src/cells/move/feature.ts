/** Gives each tenant that this cell owns a bridge to other cells. It does nothing until the tenant moves. */
import type { Membership } from '@tocsin/alerting';
import type { AlertmanagerParts, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Tenant } from '@tocsin/model';
import { keepEntries } from '../../acks/held-entries.ts';
import type { DeadLetters } from '../../dead-letters/dead-letters.ts';
import type { Feature } from '../../feature.ts';
import type { Cells } from '../cells.ts';
import { Bridge } from './bridge.ts';
import { bridgeMethod, type BridgeRequest, type Calls, type Input, type Output } from './link.ts';
import { readTable } from './steps.ts';

export function moves(
  { cluster, settings, timers }: AlertmanagerParts,
  cells: Cells,
  deadLettersOf: (tenant: TenantAlertmanager) => Pick<DeadLetters, 'openOf'>,
): Feature {
  const owned = new Map<Tenant, { readonly tenant: TenantAlertmanager; readonly bridge: Bridge }>();
  const membership = (): Membership => ({
    replica: cluster.name || settings.replica,
    members: cluster
      .view()
      .members.flatMap(({ isAbsent, isTocsin, name }) => (isTocsin && !isAbsent ? name : [])),
  });

  async function report(
    name: Tenant,
    { isForced, isReadingTable }: Input<'report'>,
  ): Promise<Output<'report'>> {
    if (isReadingTable) await readTable(cells, timers);
    const own = { displayName: settings.displayName, version: cells.table.tenants.get(name)?.version ?? 0 };
    const { bridge, tenant } = owned.get(name) ?? {};
    if (bridge?.isHolding !== true || tenant === undefined)
      return { ...own, state: 'absent', configurationHash: 0, copies: [], others: [] };
    if (isForced === true) bridge.forgetLostCells();
    if (!bridge.isRunning) return { ...own, state: 'starting', configurationHash: 0, ...bridge.report };
    return { ...own, state: 'running', configurationHash: tenant.configuration.hash, ...bridge.report };
  }

  function answer(request: BridgeRequest): Promise<Output<'report'>> | Output<keyof Calls> | undefined {
    if (request.call === 'report') return report(request.tenant, request.input as Input<'report'>);
    const { bridge, tenant } = owned.get(request.tenant) ?? {};
    if (bridge?.isHolding !== true || tenant?.isStarted !== true) return undefined;
    if (request.time !== undefined) tenant.changeClock.followTime(request.time);
    return bridge.answer(request as Parameters<Bridge['answer']>[0]);
  }

  cells.mustKeep = (name) => owned.get(name)?.bridge.isHolding === true;
  cells.onChange((name) => owned.get(name)?.bridge.update());
  cells.links.answer(bridgeMethod, async (request) => {
    const { tenant } = request;
    cells.learn(tenant, request.placement);
    const output = await answer(request);
    const time = owned.get(tenant)?.tenant.changeClock.changeTime();
    return { value: { output, time, placement: cells.placementOf(tenant), ...membership() } };
  });

  return {
    name: 'moves',
    start(tenant) {
      if (tenant.role !== 'owner') return {};
      const name = tenant.tenant;
      const bridge = new Bridge(tenant, {
        cell: cells.name,
        membership,
        timers,
        placement: () => cells.placementOf(name),
        learn: (placement) => cells.learn(name, placement),
        replicasOf: (cell) => cells.links.replicasOf(cell),
        onHandedOver: () => cells.letGo(name),
      });
      owned.get(name)?.bridge.stop();
      owned.set(name, { tenant, bridge });
      tenant.otherCell = bridge;
      bridge.update();
      return {
        on: {
          attempted: (attempt) => bridge.leases.onAttempt(attempt),
          notified: ({ context: { group, now, snapshot } }) => {
            // No "resolved" is sent without a log entry, and no repeat replaces the entry while it is held back.
            if (bridge.awaitedCell !== undefined && snapshot.some(({ isResolved }) => isResolved))
              keepEntries(tenant, deadLettersOf(tenant), group, now + group.route.repeatIntervalMs);
          },
          regrouped: () => void (bridge.isRunning = true),
        },
      };
    },
    on: {
      'tenant-removed': (gone) => {
        if (owned.get(gone.tenant)?.tenant !== gone) return;
        owned.get(gone.tenant)?.bridge.stop();
        owned.delete(gone.tenant);
      },
    },
    // Steps that are added later run earlier, and notifications in flight need the bridge.
    beforeJoin: ({ life }) =>
      life.onStop('stop the bridges to other cells', 1_000, () => {
        for (const { bridge } of owned.values()) bridge.stop();
        return Promise.resolve();
      }),
    // The table may have changed during the start, when nobody is notified of that.
    afterStart: () => {
      for (const { bridge } of owned.values()) bridge.update();
    },
  };
}
