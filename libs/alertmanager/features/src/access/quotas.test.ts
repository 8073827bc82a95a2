/** Ann uses as much of a quota of her tenant as she can. Bob, who is on call, must still get some. */
import { setImmediate } from 'node:timers/promises';
import { AlertMemory } from '@tocsin/alertmanager-core';
import type { Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { callersOf, type Ask } from '../testing/callers.ts';
import { configurationOf } from '../testing/configuration.ts';
import { HOUR, TestAlertmanager, type TestAlertmanagerOptions } from '../testing/test-alertmanager.ts';

const OWN = '/api/v2/tocsin';
const ann = annWith(grantOf('responder', { team: 'db' }));
const bob: Identity = { ...ann, name: 'bob' };
const admin: Identity = { ...annWith(grantOf('admin')), name: 'admin' };

const silence = { matchers: 'team="db"', comment: 'Deploy' };
const recurring = { ...silence, schedule: { from: '22:00', to: '23:00', timeZone: 'UTC' } };

async function started(options: Partial<TestAlertmanagerOptions> = {}): Promise<Ask> {
  const alertmanager = new TestAlertmanager({
    turn: () => setImmediate(),
    configuration: configurationOf({}),
    ...options,
  });
  await alertmanager.start();
  await alertmanager.post({ labels: { alertname: 'Down', team: 'db' }, endsAt: alertmanager.time(HOUR) });
  return callersOf(alertmanager);
}

/** Repeats a request until it is refused, and returns how often it has succeeded. */
async function successesOf(request: () => Promise<{ readonly status: number }>): Promise<number> {
  let count = 0;
  while (count < 1_000 && (await request()).status === 200) count++;
  return count;
}

it('gives each responder half of the recurring silences that are left, and an administrator all', async () => {
  const ask = await started();
  const counts = [];
  for (const caller of [ann, bob, admin])
    counts.push(await successesOf(() => ask(caller, `POST ${OWN}/silences/recurring`, recurring)));
  expect(counts).toEqual([100, 50, 50]);
});

it('does the same with --silences.max-silences, and lets a responder at its share change a silence', async () => {
  const ask = await started({ settings: { silencesMax: 20 } });
  const post = (caller: Identity, more = {}) =>
    ask(caller, `POST ${OWN}/silences`, { ...silence, duration: '1h', ...more });
  const { silenceIDs } = JSON.parse((await post(ann)).text) as { silenceIDs: string[] };
  expect(await successesOf(() => post(ann))).toBe(9);
  expect((await post(ann)).text).toContain('expected at most 10 silences');
  expect((await post(ann, { id: silenceIDs[0], duration: '2h' })).status).toBe(200);
  expect([await successesOf(() => post(bob)), await successesOf(() => post(admin))]).toEqual([5, 5]);
});

it('counts the future occurrences of recurring silences, eight for each, against the number of silences', async () => {
  const ask = await started({ settings: { silencesMax: 40 } });
  expect(await successesOf(() => ask(ann, `POST ${OWN}/silences/recurring`, recurring))).toBe(2);
});

it('counts replaced acknowledgements for their author, because they still need memory', async () => {
  const ask = await started({ alertMemory: () => new AlertMemory(200_000) });
  const acknowledge = (caller: Identity) => ask(caller, `POST ${OWN}/acks`, { filter: ['team="db"'] });
  expect(await successesOf(() => acknowledge(ann))).toBeLessThan(1_000);
  expect(await successesOf(() => acknowledge(bob))).toBeGreaterThan(2);
});

it('tries an alert for one caller while another fills the queue', async () => {
  const ask = await started();
  const callers = [...Array<Identity>(12).fill(ann), bob];
  const answers = await Promise.all(
    callers.map((each) => ask(each, `GET ${OWN}/preview?labels=team%3Ddb&for=1m`)),
  );
  expect(answers.slice(-2).map(({ status }) => status)).toEqual([503, 200]);
});
