import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { localZone, setLocalZone, UTC, zoneOffsetMs } from '@tocsin/model';
import { afterAll, expect, it } from 'vitest';
import { useSystemZone } from './system-zone.ts';

const folder = mkdtempSync(join(tmpdir(), 'tocsin-zones-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
  setLocalZone(UTC);
});

const JULY = Date.parse('2026-07-01T10:00:00Z');
const HOUR_MS = 3_600_000;

/** Writes the smallest file of a zone: no past changes, one state, and a rule for all years. */
function zoneFile(rule: string): string {
  const header = Buffer.alloc(44);
  header.write('TZif2');
  header.writeUInt32BE(1, 36);
  header.writeUInt32BE(4, 40);
  const block = Buffer.concat([header, Buffer.from('\0\0\x70\x80\0\0CST\0', 'latin1')]);
  const path = join(folder, Buffer.from(rule).toString('hex'));
  writeFileSync(path, Buffer.concat([block, block, Buffer.from(`\n${rule}\n`)]));
  return path;
}

// The results are those of Alertmanager.
it.each([
  ['Asia/Shanghai', 8, 0],
  [':Asia/Shanghai', 8, 0],
  ['America/New_York', -4, 0],
  ['', 0, 0],
  ['UTC', 0, 0],
  ['CST-8', 0, 1],
  ['GMT+8', 0, 1],
  ['Local', 0, 1],
  ['Asia', 0, 1],
  ['/dev/zero', 0, 1],
  [import.meta.filename, 0, 1],
])('takes TZ=%s as %d hours east of UTC, with %d warnings', (TZ, hours, warnings) => {
  expect(useSystemZone({ TZ })).toHaveLength(warnings);
  expect(zoneOffsetMs('Local', JULY)).toBe(hours * HOUR_MS);
});

it('reads a zone from a file whose path does not tell its name', () => {
  useSystemZone({ TZ: `:${zoneFile('CST-8')}` });
  expect(localZone().at(JULY / 1000)).toEqual({ abbreviation: 'CST', offset: 8 * 3600 });
});

it.each([
  ['Europe/Berlin', 'CET-1CEST,M3.5.0,M10.5.0/3'],
  ['Europe/Dublin', 'IST-1GMT0,M10.5.0,M3.5.0/1'],
  ['America/St_Johns', 'NST3:30NDT,M3.2.0,M11.1.0'],
  ['America/Santiago', '<-04>4<-03>,M9.1.6/24,M4.1.6/24'],
  ['Australia/Lord_Howe', '<+1030>-10:30<+11>-11,M10.1.0,M4.1.0'],
])('changes to and from summer time in the same hour as Node.js does in %s', (name, rule) => {
  const hours = Array.from({ length: 365 * 24 }, (_, hour) => Date.UTC(2025, 0, 1, hour));
  const expected = hours.map((at) => zoneOffsetMs(name, at)).join();
  for (const TZ of [name, zoneFile(rule)]) {
    useSystemZone({ TZ });
    expect(hours.map((at) => zoneOffsetMs('Local', at)).join()).toBe(expected);
  }
});
