import { ANSWER_CHARS_MAX, PeerRequests, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import { getNotifications, getReceiversHealth } from '@tocsin/api';
import type { HttpHandler } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { configurationOf, TestAlertmanager } from '../testing/index.ts';
import { askOthers, methodOf } from './peers.ts';

describe('the answer to another replica', () => {
  const tenant = { tenant: '' } as TenantAlertmanager;
  /** Has 100 notifications of 10,000 characters, of which a page has at least `atLeast`. */
  const pages =
    (atLeast: number): HttpHandler =>
    ({ query }) => {
      const limit = Math.max(atLeast, Number(query.findLast(([name]) => name === 'limit')?.[1] ?? 100));
      const notifications = Array.from({ length: limit }, () => 'x'.repeat(10_000));
      const body = JSON.stringify({ notifications, next: limit < 100 ? 'earlier' : null });
      return Promise.resolve({ status: 200, headers: {}, body });
    };

  it('is a shorter page if the notifications are too large for a message', async () => {
    const page = await methodOf(getNotifications).answer(tenant, [], pages(1));
    expect(JSON.stringify(page).length).toBeLessThan(ANSWER_CHARS_MAX);
    expect(page).toMatchObject({ notifications: { length: 12 }, next: 'earlier' });
  });

  it('stops shortening a page whose notifications all have the same millisecond', async () => {
    expect((await methodOf(getNotifications).answer(tenant, [], pages(50)))?.notifications).toHaveLength(50);
  });

  it('is given only for the endpoints that are methods', async () => {
    const alertmanager = new TestAlertmanager({
      turn: () => new Promise((resolve) => setImmediate(resolve)),
      configuration: configurationOf(),
    });
    await alertmanager.start();
    const answer = (path: string): Promise<string> =>
      alertmanager.service.peerRequests.answer(
        '',
        JSON.stringify({ call: path, input: [['replicas', 'own']] }),
      );
    expect(JSON.parse(await answer('receivers/health'))).toMatchObject({ receivers: [{ state: 'unused' }] });
    await expect(answer('audit')).rejects.toThrow('replicas do not answer "audit"');
  });
});

it('counts a replica as missing whose answer does not fit', async () => {
  const answers = {
    newer: { receivers: [], missingReplicas: [], added: 1 },
    empty: null,
    broken: { receivers: 5 },
  };
  const members = Object.keys(answers).map((name) => ({
    name,
    address: '',
    isSelf: false,
    isTocsin: true,
    isAbsent: false,
    exchangesAlerts: true,
  }));
  const requests: unknown[] = [];
  const peers: PeerRequests = new PeerRequests({
    timers: { after: () => () => undefined },
    logger: captureLogger(),
    cluster: { view: () => ({ status: 'ready', position: 0, members }) },
    send(peer, body) {
      if (body.type !== 'request') return;
      requests.push(JSON.parse(body.request));
      const text = JSON.stringify(answers[peer as keyof typeof answers]);
      peers.onResponse(peer, { type: 'response', answerTo: body.id, text });
    },
  });
  expect(await askOthers(peers, '', getReceiversHealth, {})).toEqual({
    answers: [answers.newer],
    missing: ['broken'],
  });
  expect(requests[0]).toMatchObject({ call: 'receivers/health', input: [['replicas', 'own']] });
});
