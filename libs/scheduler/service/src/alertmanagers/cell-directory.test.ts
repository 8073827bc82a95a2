import { AppError, noTracer } from '@tocsin/kernel';
import type { SenderTable } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { Delivery } from '../delivery.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import { schedulerDefaults } from '../settings.ts';
import { alertmanagersOfTenants } from '../tenants/tenant-links.ts';
import { countingRandom, RecordedMeter, World, type FakeAlertmanager } from '../testing/world.ts';
import { CellDirectory } from './cell-directory.ts';

const alertOf = (key: string, state: 'firing' | 'resolved' = 'firing'): OutgoingAlert => ({
  key,
  expiresAt: state === 'firing' ? Infinity : undefined,
  wire: { labels: [{ name: 'alertname', value: key }], annotations: [], generatorUrl: '', traceparent: '' },
});

/** The first letter of an alertmanager's name is its cell. The tenant shop lives in a, and search in b. */
class Cells {
  readonly world = new World([]);
  readonly meter = new RecordedMeter();
  table: SenderTable | undefined = { revision: 1, cellOf: new Map() };
  /** The tables of the cells that are cut off from the database. */
  readonly outdated = new Map<string, SenderTable | undefined>();
  /** These cells refuse all alerts, because they cannot forward them. */
  readonly refusing = new Set<string>();
  current: readonly OutgoingAlert[] = [];
  readonly #directory;

  constructor(names: readonly string[]) {
    this.place('shop', 'a');
    this.place('search', 'b');
    for (const name of names) this.add(name);
    const seams = { timers: this.world.time, logger: this.world.log };
    this.#directory = alertmanagersOfTenants(new CellDirectory(this.world.parts().alertmanagers, seams));
  }

  add(name: string, cell = name.charAt(0), mode: FakeAlertmanager['mode'] = 'accepts'): void {
    const added = Object.assign(this.world.alertmanager(name), { mode });
    const describeCell = (): Promise<object | undefined> =>
      added.mode === 'unreachable'
        ? Promise.reject(new AppError('unavailable', 'connection refused'))
        : Promise.resolve(cell === '' ? undefined : { cell, table: this.outdated.get(cell) ?? this.table });
    const open = added.asLink.open.bind(added.asLink);
    const openOrRefuse: typeof open = (handlers) => {
      const stream = open(handlers);
      const refuse = (): boolean => {
        this.world.time.after(1, () => handlers.onEnd(new AppError('unavailable', 'the owner is down')));
        return true;
      };
      return { ...stream, send: (batch) => (this.refusing.has(cell) ? refuse() : stream.send(batch)) };
    };
    Object.assign(added.asLink, { describeCell, open: openOrRefuse, listRouting: () => Promise.resolve({}) });
    this.world.alertmanagersChanged();
  }

  place(tenant: string, cell: string): void {
    const { cellOf, revision } = this.table as SenderTable;
    this.table = { revision: revision + 1, cellOf: new Map(cellOf).set(tenant, cell) };
  }

  set(cell: string, mode: FakeAlertmanager['mode']): void {
    for (const each of this.world.alertmanagers.filter(({ link }) => link.target.startsWith(cell))) {
      each.mode = mode;
      if (mode === 'unreachable') each.cut();
    }
  }

  async deliveryOf(tenant: string): Promise<Delivery> {
    const { log: logger, time } = this.world;
    const delivery = new Delivery(this.#directory, () => this.current, {
      clock: time,
      timers: time,
      random: countingRandom(),
      logger,
      meter: this.meter,
      tracer: noTracer,
      settings: { ...schedulerDefaults, tenant },
    });
    await time.pass(20_000);
    return delivery;
  }

  /** Lets time pass, and returns the alertmanagers that have got the alert. */
  async holders(name: string, afterMs = 20_000): Promise<string> {
    await this.world.time.pass(afterMs);
    return this.world.alertmanagers
      .filter(({ alerts }) => alerts.some(({ labels }) => labels[0]?.value === name))
      .map(({ link }) => link.target)
      .join();
  }
}

describe('delivery to cells', () => {
  it('sends the alerts of a tenant only to its cell, and those of an unlisted tenant to one cell', async () => {
    const cells = new Cells(['a1', 'a2', 'b1']);
    for (const tenant of ['shop', 'search', 'new']) (await cells.deliveryOf(tenant)).push([alertOf(tenant)]);
    expect(await cells.holders('shop')).toBe('a1,a2');
    expect(await cells.holders('search')).toBe('b1');
    expect(await cells.holders('new')).toBe('a1,a2');
  });

  it('sends everything to an alertmanager without a cell, and keeps the table if nobody has one', async () => {
    const cells = new Cells(['a1', 'b1']);
    const delivery = await cells.deliveryOf('shop');
    cells.add('old', '');
    cells.table = undefined;
    await cells.world.time.pass(20_000);
    delivery.push([alertOf('x')]);
    expect(await cells.holders('x')).toBe('a1,old');
  });

  it('sends all current alerts to the new cell, although the old one still answers with its old table', async () => {
    const cells = new Cells(['a1', 'b1']);
    const delivery = await cells.deliveryOf('shop');
    cells.current = [alertOf('before')];
    delivery.push(cells.current);
    cells.outdated.set('a', cells.table);
    cells.place('shop', 'b');
    expect(await cells.holders('before', 2_000)).toBe('a1,b1');
    delivery.push([alertOf('after')]);
    expect(await cells.holders('after')).toBe('b1');
  });

  it('follows the lower revision of a database that was restored', async () => {
    const cells = new Cells(['a1', 'b1']);
    const delivery = await cells.deliveryOf('shop');
    cells.table = { revision: 1, cellOf: new Map([['shop', 'b']]) };
    await cells.world.time.pass(2_000);
    delivery.push([alertOf('x')]);
    expect(await cells.holders('x')).toBe('b1');
  });

  it.each([24_000, 28_000])(
    'keeps refused alerts, and ends the back-off at a failover after %i ms',
    async (downMs) => {
      const cells = new Cells(['a1', 'b1']);
      const delivery = await cells.deliveryOf('shop');
      cells.set('a', 'unreachable');
      cells.refusing.add('b');
      cells.current = [alertOf('firing')];
      delivery.push([...cells.current, alertOf('ended', 'resolved')]);
      expect(await cells.holders('ended', downMs)).toBe('');
      cells.refusing.clear();
      cells.place('shop', 'b');
      expect(await cells.holders('ended', 2_000)).toBe('b1');
      expect(await cells.holders('firing', 0)).toBe('b1');
    },
  );

  it('sends the current alerts again to a cell that had only forwarded them before it took the tenant', async () => {
    const cells = new Cells(['a1', 'b1']);
    cells.set('a', 'unreachable');
    await cells.deliveryOf('shop');
    cells.current = [alertOf('firing')];
    cells.place('shop', 'b');
    expect(await cells.holders('firing', 2_000)).toBe('b1');
  });

  it('hands waiting resolved alerts to the new cell, and does not count them as dropped', async () => {
    const cells = new Cells(['a1', 'b1']);
    const delivery = await cells.deliveryOf('shop');
    cells.set('a', 'hangs');
    delivery.push([alertOf('x', 'resolved')]);
    cells.place('shop', 'b');
    expect(await cells.holders('x')).toBe('b1');
    expect(delivery.waitingResolves().size).toBe(0);
    expect(cells.meter.value('prometheus_notifications_dropped_total', { alertmanager: 'a1' })).toBe(0);
  });

  it('sends to one other cell while no replica of the owner is reachable', async () => {
    const cells = new Cells(['a1', 'a2', 'b1', 'b2', 'c1']);
    const delivery = await cells.deliveryOf('shop');
    cells.set('a1', 'unreachable');
    delivery.push([alertOf('one down')]);
    expect(await cells.holders('one down')).toBe('a2');
    cells.set('a', 'unreachable');
    cells.current = [alertOf('firing')];
    delivery.push([...cells.current, alertOf('ended', 'resolved')]);
    expect(await cells.holders('firing', 4_000)).toBe('b1,b2');
    expect(delivery.isCutOff).toBe(false);
    expect(await cells.holders('ended', 0)).toBe('b1,b2');
    cells.set('a', 'accepts');
    expect(await cells.holders('firing')).toBe('a1,a2,b1,b2');
    delivery.push([alertOf('later')]);
    expect(await cells.holders('later')).toBe('a1,a2');
  });

  it('sends to another cell if the owner has been unreachable since the start', async () => {
    const cells = new Cells(['b1']);
    cells.add('a1', 'a', 'unreachable');
    (await cells.deliveryOf('shop')).push([alertOf('x')]);
    expect(await cells.holders('x')).toBe('b1');
  });

  it('keeps the alerts of a full cell away from the other, and reports that they wait', async () => {
    const cells = new Cells(['a1', 'b1']);
    const [shop, search] = [await cells.deliveryOf('shop'), await cells.deliveryOf('search')];
    cells.set('a', 'hangs');
    shop.push([alertOf('flood')]);
    search.push([alertOf('x')]);
    expect(await cells.holders('x', 0)).toBe('b1');
    expect(await cells.holders('flood', 60_000)).toBe('');
    expect([shop.isCutOff, search.isCutOff]).toEqual([true, false]);
  });

  it('reports an unreachable alertmanager of another cell', async () => {
    const cells = new Cells(['a1', 'b1']);
    const delivery = await cells.deliveryOf('shop');
    cells.set('b', 'unreachable');
    await cells.world.time.pass(5_000);
    expect(await delivery.probe()).toEqual([
      { address: 'a1' },
      { address: 'b1', error: 'connection refused' },
    ]);
  });
});
