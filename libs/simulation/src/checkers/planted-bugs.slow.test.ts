/** Proves that checkers can fail: each gets a run with a bug that was planted for it. */
import { expect, it } from 'vitest';
import { longLog } from '../faults.ts';
import { run, runTwice, SIMULATED_MS, type Scenario } from '../run.ts';
import { alone, calm, databaseLost, destinationUnreachable, embedded } from '../scenarios/scenarios.ts';
import type { Sabotage } from '../world/sabotage.ts';
import type { Claim } from './checker.ts';

/**
 * Returns whether a run with one of these seeds violates all `claims`. It stops at the first one that does.
 */
async function detects(
  claims: readonly Claim[],
  scenario: Scenario,
  sabotage: Sabotage,
  seeds: readonly number[],
): Promise<boolean> {
  for (const seed of seeds) {
    const { violations } = await run(scenario, seed, { sabotage });
    if (claims.every((claim) => violations.some((violation) => violation.claim === claim))) return true;
  }
  return false;
}

it('C1, C9, C12 and C13 fail if notifications are lost', async () => {
  expect(await detects(['C1', 'C9', 'C12', 'C13'], calm, 'lost-notifications', [2, 1, 3])).toBe(true);
});
it('C1 fails if a reachable destination is not used for minutes', async () => {
  expect(await detects(['C1'], destinationUnreachable, 'patience', [5, 1, 2, 3])).toBe(true);
});
it('C2 fails if the log entries of peers are not merged', async () => {
  expect(await detects(['C2'], calm, 'log-without-merge', [3, 1, 2])).toBe(true);
});
it('C3 fails if a replica sends twice', async () => {
  expect(await detects(['C3'], calm, 'sent-twice', [1, 2])).toBe(true);
});
it('C4 fails if nothing is gossiped', async () => {
  expect(await detects(['C4'], calm, 'mute-gossip', [1, 2])).toBe(true);
});
it('C5 fails if silences of peers are ignored', async () => {
  expect(await detects(['C5'], calm, 'deaf-to-silences', [3, 6, 1, 2])).toBe(true);
});
it('C6 fails if nothing is stored durably', async () => {
  expect(await detects(['C6'], alone, 'amnesia', [1, 2, 3])).toBe(true);
});
it('C6 fails if a replica without its database has no state', async () => {
  expect(await detects(['C6'], databaseLost, 'no-files', [3, 2])).toBe(true);
});
it('C7 fails if a limit is reached', async () => {
  expect(await detects(['C7'], calm, 'overflow', [1])).toBe(true);
});
it('C10 fails if duplicates are not counted', async () => {
  expect(await detects(['C10'], embedded, 'uncounted', [3, 1, 2])).toBe(true);
});
it('C14 fails if the replicas are still busy with each other at the end', async () => {
  const faults = [longLog('am-0', 3_000, SIMULATED_MS - 20_000)];
  const { violations } = await run({ ...calm, plan: () => ({ faults }) }, 1);
  expect(violations.map(({ claim }) => claim)).toContain('C14');
});
it('C8 fails if random numbers do not depend on the seed', async () => {
  const { violations } = await runTwice(calm, 1, { sabotage: 'real-chance' });
  expect(violations.map(({ claim }) => claim)).toContain('C8');
});
