import { setImmediate as turn } from 'node:timers/promises';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { createMatcher } from '@tocsin/model';
import { expect, it, vi } from 'vitest';
import { callersOf } from '../testing/callers.ts';
import { configurationOf, MINUTE, TestAlertmanager } from '../testing/index.ts';

const viewer = annWith({ ...grantOf('viewer'), matchers: [createMatcher('team', '=', 'db')] });

it('does not search all groups for each event that a limited caller reads or watches', async () => {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf() });
  await alertmanager.start();
  const ask = callersOf(alertmanager);
  const { body } = await ask(viewer, 'GET /api/v2/tocsin/watch?kind=notification');
  await alertmanager.post(
    ...['db', 'web', 'mail'].map((team) => ({ labels: { alertname: `${team}Down`, team } })),
  );
  await alertmanager.run(MINUTE);

  const listing = vi.spyOn(alertmanager.service.tenantOf('').dispatcher, 'groups', 'get');
  const watched = await (body as AsyncIterableIterator<string>).next();
  const read = await ask(viewer, 'GET /api/v2/tocsin/events?type=delivered');
  for (const text of [String(watched.value), read.text]) expect(text.match(/\w+Down/g)).toEqual(['dbDown']);
  expect(listing).toHaveBeenCalledOnce();
});
