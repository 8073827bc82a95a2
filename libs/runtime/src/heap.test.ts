import { expect, it } from 'vitest';
import { alertBytesFor, bodyValuesFor, memoryWarnings, v8FlagsFor } from './heap.ts';

const MIB = 1024 * 1024;

it('gives up speed for memory only in small containers', () => {
  expect(v8FlagsFor(1024 * MIB, '')).not.toContain('--optimize-for-size');
  expect(v8FlagsFor(200 * MIB, '')).toContain('--optimize-for-size');
  expect(v8FlagsFor(200 * MIB, '')).not.toContain('--no-turbofan');
  expect(v8FlagsFor(100 * MIB, '')).toContain('--no-turbofan');
  expect(v8FlagsFor(100 * MIB, '')).not.toContain('--heap-growing-percent=50');
});

it('never overrides a V8 flag of the operator', () => {
  const flags = v8FlagsFor(100 * MIB, '--max_semi_space_size=8 --heap-growing-percent=90 --opt').join(' ');
  expect(flags).not.toMatch(/semi-space|heap-growing|turbofan/);
  expect(flags).toContain('--no-maglev');
});

it('derives the memory for alerts from the container or the heap, whichever allows less', () => {
  const mibFor = (processMib: number, heapMib: number): number =>
    Math.round(alertBytesFor({ processBytes: processMib * MIB, heapBytes: heapMib * MIB }) / MIB);
  expect([mibFor(100, 259), mibFor(16_384, 256), mibFor(50, 259)]).toEqual([6, 90, 2]);
});

it('derives the values that a request may have from the memory', () => {
  const valuesFor = (processMib: number, heapMib: number): number =>
    bodyValuesFor({ processBytes: processMib * MIB, heapBytes: heapMib * MIB });
  expect([valuesFor(100, 259), valuesFor(1024, 512)]).toEqual([50_000, 1_572_864]);
});

it('warns of a memory limit that is too small', () => {
  expect(memoryWarnings({ processBytes: 100 * MIB, heapBytes: 259 * MIB })).toEqual([]);
  expect(memoryWarnings({ processBytes: 64 * MIB, heapBytes: 259 * MIB })[0]).toContain(
    '64 MiB is too small',
  );
});
