import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { captureLogger } from '@tocsin/kernel/testing';
import { afterAll, expect, it } from 'vitest';
import { readTextFile } from './files.ts';
import { WatchedFiles } from './watched-files.ts';

const dir = mkdtempSync(join(tmpdir(), 'tocsin-watched-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Creates watched files with timers that the test controls. */
function setUp(everyMs: number) {
  const path = join(dir, `${everyMs}.yml`);
  const files = new WatchedFiles();
  const log = captureLogger();
  const waiting: (() => void)[] = [];
  const loads: string[] = [];
  const reload = async (): Promise<void> => {
    const text = await files.read('configuration', () => readTextFile(path));
    if (text === 'broken') throw new Error('line 1: expected a map');
    loads.push(text);
  };
  const watch = () =>
    files.watch({
      everyMs,
      reload,
      logger: log,
      timers: {
        after: (_, run) => {
          waiting.push(run);
          return () => waiting.splice(waiting.indexOf(run), 1);
        },
      },
    });
  /** Runs one check and waits until the next one is scheduled. */
  const check = async (): Promise<void> => {
    waiting.shift()?.();
    while (waiting.length === 0) await new Promise((resolve) => setImmediate(resolve));
  };
  const write = (text: string): void => writeFileSync(path, text);
  return { reload, watch, check, write, loads, log, waiting, path };
}

it('reloads once after a change, unless there was already another reload', async () => {
  const { reload, watch, check, write, loads, waiting } = setUp(1_000);
  write('a');
  await reload();
  const stop = watch();
  await check();
  expect(loads).toEqual(['a']);
  write('b');
  await check();
  await check();
  expect(loads).toEqual(['a', 'b']);
  write('c');
  await reload();
  await check();
  expect(loads).toEqual(['a', 'b', 'c']);
  stop();
  expect(waiting).toEqual([]);
});

it('logs once that a file is invalid, and loads it after it was fixed', async () => {
  const { reload, watch, check, write, loads, log, path } = setUp(2_000);
  write('a');
  await reload();
  watch();
  write('broken');
  await check();
  await check();
  const errors = (): unknown[] =>
    log.lines.filter(({ level }) => level === 'error').map(({ facts }) => facts['err']);
  expect(errors()).toEqual(['line 1: expected a map']);
  rmSync(path);
  await check();
  expect(errors()[1]).toContain('no such file');
  write('d');
  await check();
  expect(loads).toEqual(['a', 'd']);
});

it('never checks when the interval is 0', () => {
  const { watch, waiting } = setUp(0);
  watch();
  expect(waiting).toEqual([]);
});
