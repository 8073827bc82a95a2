import { execFile } from 'node:child_process';
import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { missingProgram } from '../../../../libs/shared/runtime/src/testing/real-programs.ts';

/** Lets Spin generate a verifier for the model, runs that, and returns what it prints. */
async function verify(...switches: readonly string[]): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'tocsin-spin-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const run = (program: string, ...args: readonly string[]) =>
    promisify(execFile)(program, args, { cwd, timeout: 240_000 });
  await copyFile(join(import.meta.dirname, 'who-sends.pml'), join(cwd, 'who-sends.pml'));
  await run('spin', '-a', ...switches.map((name) => `-D${name}`), 'who-sends.pml');
  await run('gcc', '-DSAFETY', '-o', 'pan', 'pan.c');
  return (await run('./pan')).stdout;
}

describe.skipIf((missingProgram('spin', 'spin') ?? missingProgram('gcc', 'gcc')) !== undefined)(
  'the model of claim, lease and log',
  () => {
    it('keeps lines 2 and 8 of the guarantee in every order of events', async () => {
      const report = await verify();
      expect(report).toContain('errors: 0');
      expect(report).not.toMatch(/Search not completed|search depth too small/);
      // A rule that can never apply would prove nothing.
      expect(report).toMatch(/unreached in proctype replica\s+.*"-end-"\s+\(1 of \d+ states\)/);
    });

    it.each([
      ['WITHOUT_RECEIPTS', 'deliveries==1'],
      ['WITHOUT_ANSWER_OF_FIRST', 'deliveries==1'],
      ['WITHOUT_CLAIM_AFTER_PAUSE', 'deliveries==1'],
      ['WITHOUT_END_OF_LEASE', 'deliveries>0'],
    ])('is refuted %s', async (name, property) => {
      expect(await verify(name)).toContain(`assertion violated ((${property})`);
    });
  },
);
