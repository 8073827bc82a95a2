import type { Placement } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CELL_LEASE_MS, overviewOf, type Overview, type ReplicaLease } from './overview.ts';
import { isLeaving, nextPlacementStep, placeNewTenants, type PlacementStep } from './placement.ts';

const NOW = 10 * 3_600_000;

type Cell = Partial<ReplicaLease> & { readonly ageMs?: number; readonly isDrained?: boolean };
type Tenant = Omit<Placement, 'epoch'> & { readonly epoch?: number; readonly alerts?: number };
const DOWN: Cell = { ageMs: CELL_LEASE_MS };

/** Each cell has one replica, and an alert needs one byte. */
function seen(cells: Readonly<Record<string, Cell>>, tenants: Readonly<Record<string, Tenant>>): Overview {
  const sizes = Object.entries(tenants).map(([tenant, { alerts = 0 }]) => ({
    tenant,
    alerts,
    bytes: alerts,
  }));
  const usual = { ageMs: 0, address: '', isTaking: true, freeBytes: 1e9, unable: [], released: [] };
  const replicas = Object.entries(cells).map(([cell, own]) => ({ ...usual, cell, processId: cell, ...own }));
  const table = {
    revision: 1,
    tenants: new Map(Object.entries(tenants).map(([name, each]) => [name, { epoch: 1, ...each }])),
    drained: new Map(replicas.filter(({ isDrained }) => isDrained).map(({ cell }) => [cell, [cell]])),
  };
  const leases = { replicas, cells: replicas.map((each) => ({ ...each, sizes, starting: [] })) };
  return overviewOf(table, leases, Object.keys(tenants));
}

const stepOf = (overview: Overview, own: string, waitedMs = 0): PlacementStep | undefined =>
  nextPlacementStep(overview, own, { now: NOW, waitedMs: () => waitedMs });

/** Lets the cells take steps in turns until none has any, and returns the cell of each tenant. */
function settled(cells: Readonly<Record<string, Cell>>, given: Readonly<Record<string, Tenant>>) {
  const tenants = { ...given };
  const moved: string[] = [];
  const up = Object.keys(cells).filter((name) => cells[name] !== DOWN);
  for (;;) {
    const [step] = up.flatMap((name) => stepOf(seen(cells, tenants), name, CELL_LEASE_MS) ?? []);
    if (step === undefined)
      return {
        owners: Object.values(tenants)
          .map(({ cell }) => cell)
          .join(''),
        moved,
        tenants,
      };
    if (step.next.cell !== step.from) moved.push(step.tenant);
    tenants[step.tenant] = { alerts: tenants[step.tenant]?.alerts ?? 0, ...step.next };
    expect(moved.length).toBeLessThan(100);
  }
}

const tenantsIn = (cells: string): Record<string, Tenant> =>
  Object.fromEntries(cells.split('').map((cell, index) => [`t${index}`, { cell }]));

describe('a new tenant', () => {
  it('goes to the running cell with the least load, where a tenant counts as 100 alerts', () => {
    const overview = seen(
      { a: {}, b: {}, c: DOWN, d: { isDrained: true } },
      { x: { cell: 'a', alerts: 150 } },
    );
    expect([...placeNewTenants(overview, ['1', '2', '3', '4'], 'a').values()].join('')).toBe('bbba');
  });
});

describe('a failover', () => {
  it('waits until the lease has expired', () => {
    expect(stepOf(seen({ a: { ageMs: CELL_LEASE_MS - 1 }, b: {} }, tenantsIn('ab')), 'b')).toBeUndefined();
    expect(stepOf(seen({ a: DOWN, b: {} }, tenantsIn('ab')), 'b')).toMatchObject({
      tenant: 't0',
      next: { cell: 'b', epoch: 2 },
    });
  });

  it('spreads the tenants over the cells with the least load', () =>
    expect(settled({ a: DOWN, b: {}, c: {} }, tenantsIn('aaaabb')).owners).toBe('ccbcbb'));

  it.each<Cell>([{ isTaking: false }, { unable: ['x'] }, { freeBytes: 9 }, { isDrained: true }])(
    'leaves out a cell with %j',
    (cell) => {
      const tenants = { x: { cell: 'a', alerts: 10 }, y: { cell: 'c', pinnedTo: 'c' } };
      expect(settled({ a: DOWN, b: cell, c: {} }, tenants).owners).toBe('cc');
      expect(settled({ a: DOWN, b: cell }, { x: tenants.x }).owners).toBe('a');
    },
  );

  it('includes a pinned tenant, which returns with its cell', () => {
    const { owners, tenants } = settled({ a: DOWN, b: {} }, { x: { cell: 'a', pinnedTo: 'a' } });
    expect([owners, settled({ a: {}, b: {} }, tenants).owners]).toEqual(['b', 'a']);
  });
});

describe('a move', () => {
  const moving = { x: { cell: 'a', movingTo: 'b' } };

  it('waits for the old replicas, but for at most one lease', () => {
    expect(stepOf(seen({ a: {}, b: {} }, moving), 'b', CELL_LEASE_MS - 1)).toBeUndefined();
    const done = { next: { cell: 'b', epoch: 2 } };
    expect(stepOf(seen({ a: {}, b: {} }, moving), 'b', CELL_LEASE_MS)).toMatchObject(done);
    expect(stepOf(seen({ a: { released: ['x'] }, b: {} }, moving), 'b')).toMatchObject(done);
  });

  it('leaves the tenant running while the new cell cannot finish it', () => {
    const placement = { epoch: 1, ...moving.x };
    expect(isLeaving(seen({ a: {}, b: {} }, moving), placement)).toBe(true);
    expect(isLeaving(seen({ a: {}, b: { isTaking: false } }, moving), placement)).toBe(false);
  });

  it('is cancelled if the new cell dies, and a third cell takes the tenant if both do', () => {
    expect(settled({ a: {}, b: DOWN }, moving).tenants['x']).toMatchObject({
      cell: 'a',
      epoch: 1,
      movingTo: undefined,
    });
    expect(settled({ a: DOWN, b: DOWN, c: {} }, moving).owners).toBe('c');
  });
});

describe('balancing', () => {
  it('begins at 1.5 times the load', () => {
    expect(settled({ a: {}, b: {} }, tenantsIn('aaaaaaabbbbb')).moved).toEqual([]);
    expect(settled({ a: {}, b: {} }, tenantsIn('aaaaaabbbb')).moved).toHaveLength(1);
  });

  it('moves neither a pinned tenant, nor one that it has moved in the last hour', () => {
    const tenants = { x: { cell: 'a', pinnedTo: 'a' }, y: { cell: 'a', balancedAt: NOW - 3_599_000 } };
    expect(settled({ a: {}, b: {} }, tenants).moved).toEqual([]);
    expect(
      settled({ a: {}, b: {} }, { ...tenants, y: { cell: 'a', balancedAt: NOW - 3_600_000 } }).moved,
    ).toEqual(['y']);
  });

  it('ends, moves no tenant twice, and never makes the fullest cell fuller', () => {
    const tenant = fc.record({ cell: fc.constantFrom('a', 'b', 'c'), alerts: fc.nat(2_000) });
    fc.assert(
      fc.property(fc.array(tenant, { maxLength: 12 }), (list) => {
        const cells = { a: {}, b: {}, c: {} };
        const before = Object.fromEntries(list.map((each, index) => [`t${index}`, each]));
        const fullest = (tenants: Readonly<Record<string, Tenant>>): number =>
          Math.max(...[...seen(cells, tenants).cells.values()].map(({ load }) => load));
        const { moved, tenants } = settled(cells, before);
        expect(moved).toEqual([...new Set(moved)]);
        expect(fullest(tenants)).toBeLessThanOrEqual(fullest(before));
      }),
    );
  });
});

describe('a drained cell', () => {
  it('loses all tenants, also pinned ones with their pins, and takes some again after a restart', () => {
    const { owners, tenants } = settled(
      { a: { isDrained: true }, b: {} },
      { ...tenantsIn('ab'), x: { cell: 'a', pinnedTo: 'a' } },
    );
    expect([owners, tenants['x']?.pinnedTo]).toEqual(['bbb', undefined]);
    expect(settled({ a: { isDrained: true, processId: 'new' }, b: {} }, tenants).owners).toContain('a');
  });
});
