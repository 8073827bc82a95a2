import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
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

it('lets the young generation grow with the alerts, and not with garbage or the work of a storm', async () => {
  const script = `
    import { once } from 'node:events';
    import { setImmediate as turn } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    import { Worker } from 'node:worker_threads';
    import { limitYoungGeneration, startWithYoungGeneration } from './heap.ts';
    let usedBytes = 0;
    limitYoungGeneration({ processBytes: 2 ** 34, heapBytes: 2 ** 32 }, () => usedBytes);
    async function youngMibAfterLoad() {
      const recent = [];
      for (let count = 0; count < 20_000; count++) {
        recent[count % 1_000] = new Array(1_000).fill(count);
        if (count % 20 === 0) await turn();
      }
      return youngMib(getHeapSpaceStatistics());
    }
    function youngMib(spaces) {
      const young = spaces.find((each) => each.space_name === 'new_space');
      return 2 ** Math.round(Math.log2((young.space_used_size + young.space_available_size) / 2 ** 19));
    }
    globalThis.inFlight = new Array(10_000_000).fill(0);
    gc();
    const small = await youngMibAfterLoad();
    usedBytes = 80_000_000;
    const large = await youngMibAfterLoad();
    const code = "require('worker_threads').parentPort.postMessage(require('v8').getHeapSpaceStatistics())";
    const thread = startWithYoungGeneration(16, () => new Worker(code, { eval: true, execArgv: [] }));
    const [spaces] = await once(thread, 'message');
    console.log(JSON.stringify({ small, large, ofThread: youngMib(spaces) }));`;
  // Without `--predictable`, V8 would shrink the young generation on a slow machine.
  const args = ['--expose-gc', '--predictable', '--import', 'tsx', '--input-type=module', '-e', script];
  const cwd = fileURLToPath(new URL('.', import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd, env: {} });
  expect(JSON.parse(stdout)).toEqual({ small: 16, large: 32, ofThread: 16 });
}, 120_000);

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
