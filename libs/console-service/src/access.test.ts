import { setImmediate as turn } from 'node:timers/promises';
import { unnamed, type Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { textOf } from './answers.ts';
import { ownRoutes } from './own-routes.ts';
import { TestConsole } from './testing/test-console.ts';

const nobody: Identity = { ...unnamed('anonymous'), grants: [], canSignIn: true };

it('refuses its own routes without a login and to senders, and offers them to limited viewers', async () => {
  const front = new TestConsole(turn);
  await front.start(['http://a:1'], ['http://s:1']);
  for (const { path, right, scope } of ownRoutes) {
    if (path.startsWith('/alerting/')) continue;
    const askAs = (identity: Identity): Promise<unknown> => front.request('GET', path, { identity });
    await expect(askAs(nobody), path).rejects.toMatchObject({ code: 'unauthenticated' });
    if (right === 'any') continue;
    await expect(askAs(annWith(grantOf('sender'))), path).rejects.toMatchObject({ code: 'permission' });
    expect(scope, path).toBeDefined();
  }
});

it('offers the sign-in while all alertmanagers are unreachable', async () => {
  const front = new TestConsole(turn);
  front.server('a').state = 'down';
  await front.start(['http://a:1']);
  expect(textOf(await front.request('GET', '/', { identity: nobody }))).toContain('"canSignIn":true');
});
