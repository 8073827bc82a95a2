import type { StateRow } from '@tocsin/kernel';
import { LabelSet, instantOf } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { AlertRow, alertOfRow } from '../alerts/alert-state.ts';
import { AlertCollector } from './alert-collector.ts';
import { AlertMemory, alertnameOf } from './alert-memory.ts';

/** About 750 alerts fit into the part that is open to all, and 940 can be restored. */
const LIMIT_BYTES = 1_000_000;
const ENDS_AT = 9_000_000;

/** Returns rows as a store reads them. */
const rowsOf = (count: number, alertname: string, tenant = '', atMs = 1_000): StateRow[] =>
  Array.from({ length: count }, (_, n) => {
    const alert = {
      labels: LabelSet.fromObject({ alertname, instance: `${n}` }),
      annotations: LabelSet.empty,
      startsAt: instantOf(0),
      endsAt: instantOf(ENDS_AT),
      isTimeout: false,
      updatedAt: instantOf(atMs),
      generatorUrl: '',
      traceparent: '',
    };
    const { key, seconds, nanos, expiresAtMs, bytes } = new AlertRow(tenant, alert, 0, false, 0);
    return { tenant, key, seconds, nanos, expiresAtMs, bytes };
  });

function collected(rows: readonly StateRow[], memory = new AlertMemory(LIMIT_BYTES)): readonly StateRow[] {
  const collector = new AlertCollector(memory);
  for (const row of rows) collector.put(row);
  return collector.finish();
}
const countOf = (rows: readonly StateRow[], alertname: string): number =>
  rows.filter((row) => alertnameOf(alertOfRow(row).alert) === alertname).length;

it('keeps every alert that a process with the same limit could hold', () => {
  const memory = new AlertMemory(LIMIT_BYTES);
  const rows = rowsOf(940, 'Flood');
  const shown = ({ key, seconds, nanos, expiresAtMs, bytes }: StateRow): string =>
    [key, seconds, nanos, expiresAtMs, bytes].join();
  expect(collected(rows, memory).map(shown)).toEqual(rows.map(shown));
  expect(memory.leftOut.size).toBe(0);
});

it.each(['first', 'last'])('only leaves out alerts of the largest name if they come %s', (place) => {
  const memory = new AlertMemory(LIMIT_BYTES);
  const parts = [rowsOf(5_000, 'Flood'), rowsOf(20, 'Disk'), rowsOf(300, 'Down', 'other')];
  const kept = collected((place === 'first' ? parts : parts.toReversed()).flat(), memory);
  expect([countOf(kept, 'Disk'), countOf(kept, 'Down')]).toEqual([20, 300]);
  expect(kept.length).toBeGreaterThan(680);
  expect(kept.length).toBeLessThan(770);
  expect([...memory.leftOut]).toEqual([['', { count: 5_320 - kept.length, endsAt: ENDS_AT }]]);
});

it('keeps the alerts of other tenants when one has more names than fit', () => {
  const names = Array.from({ length: 3_000 }, (_, n) => rowsOf(1, `Flood${n}`)).flat();
  const kept = collected([...names, ...rowsOf(300, 'Down', 'other')]);
  expect(countOf(kept, 'Down')).toBe(300);
  expect(kept.length).toBeLessThan(770);
});

it('does not bring back an older version of an alert that it left out', () => {
  const kept = collected([...rowsOf(2_000, 'Flood', '', 2_000), ...rowsOf(2_000, 'Flood', '', 1_000)]);
  expect(new Set(kept.map(({ seconds }) => seconds))).toEqual(new Set([2]));
});

it('forgets removed alerts, unless they have a newer version', () => {
  const collector = new AlertCollector(new AlertMemory(LIMIT_BYTES));
  for (const row of [...rowsOf(3, 'Disk'), ...rowsOf(1, 'Disk', '', 2_000)]) collector.put(row);
  for (const row of rowsOf(3, 'Disk')) collector.remove(row);
  expect(collector.finish().map(({ seconds }) => seconds)).toEqual([2]);
});

it('passes on a row that is not an alert, so that it cannot prevent a start', () => {
  const bytes = encodeUtf8('{"labels":{"a":"b"},"annotations":{},"generatorUrl":"","isOver":false}');
  const rows = rowsOf(1, 'Disk').map((row) => ({ ...row, bytes }));
  expect(collected(rows)[0]).toBe(rows[0]);
});
