import { expect, it } from 'vitest';
import { runInThread } from './thread-job.ts';

const MIB = 1024 * 1024;
const run = (code: string, limits = {}): Promise<unknown> => {
  const source = `import { parentPort, workerData } from 'node:worker_threads'; ${code}`;
  const url = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
  return runInThread(url, 20, { name: 'the job', timeMs: 600_000, bytes: 1024 * MIB, ...limits });
};

it('returns the result and ends a thread that would go on', async () => {
  expect(await run('parentPort.postMessage({ result: workerData + 1 }); for (;;);')).toBe(21);
});

const SMALL = { bytes: 64 * MIB };
it.each([
  ['never ends', 'for (;;);', { timeMs: 50 }, 'limit', 'takes too long'],
  ['fills its heap', 'for (let a; ; ) a = { a };', SMALL, 'limit', 'needs more than 64 MiB of memory'],
  [
    'fills buffers',
    'const a = []; setInterval(() => a.length < 200 && a.push(Buffer.alloc(2 ** 21, 1)), 1);',
    SMALL,
    'limit',
    'needs more than 64 MiB of memory',
  ],
  ['throws', 'throw new Error("bug");', {}, 'internal', 'failed: bug'],
  ['exits', 'process.exit(1);', {}, 'internal', 'ended without a result'],
])('survives and reports a job that %s', async (_, source, limits, code, message) => {
  await expect(run(source, limits)).rejects.toMatchObject({ code, message: `the job ${message}` });
});
