import type { AlertMessageBody, Member } from '@tocsin/cluster-core';
import { captureLogger } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { PeerRequests } from './peer-requests.ts';

const member = (name: string, more: Partial<Member> = {}): Member => ({
  name,
  address: '10.0.0.1:9094',
  isSelf: false,
  isTocsin: true,
  isAbsent: false,
  exchangesAlerts: true,
  ...more,
});
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Connects replicas by name. Messages to names in `lost` do not arrive. */
function replicas(names: readonly string[], lost: readonly string[] = []): ReadonlyMap<string, PeerRequests> {
  const all = new Map<string, PeerRequests>();
  for (const own of names) {
    const send = (peer: string, body: AlertMessageBody): void => {
      if (lost.includes(peer)) return;
      if (body.type === 'request') all.get(peer)?.onRequest(own, body);
      if (body.type === 'response') all.get(peer)?.onResponse(own, body);
    };
    const members = [...names, 'foreign'].map((name) =>
      member(name, { isSelf: name === own, exchangesAlerts: name !== 'foreign' }),
    );
    const requests = new PeerRequests({
      timers: {
        after: (ms, run) => {
          const timer = setTimeout(run, Math.min(ms, 10));
          return () => clearTimeout(timer);
        },
      },
      logger: captureLogger(),
      cluster: { view: () => ({ status: 'ready', position: 0, members }) },
      send,
    });
    requests.answer = (tenant, request) => Promise.resolve(JSON.stringify([own, tenant, request]));
    all.set(own, requests);
  }
  return all;
}

describe('a request to all replicas', () => {
  it('returns their answers, and names members that cannot answer', async () => {
    const all = replicas(['a', 'b', 'c']);
    expect(await all.get('a')?.ask('team', 'notifications?limit=1')).toEqual({
      answers: new Map(['b', 'c'].map((name) => [name, [name, 'team', 'notifications?limit=1']])),
      missing: ['foreign'],
    });
  });

  it('does not wait for a replica that does not answer', async () => {
    const found = await replicas(['a', 'b', 'c'], ['c']).get('a')?.ask('', 'x');
    expect([...(found?.answers.keys() ?? [])]).toEqual(['b']);
    expect(found?.missing).toEqual(['c', 'foreign']);
  });

  it('ignores late, repeated and invalid responses', async () => {
    const a = replicas(['a', 'b']).get('a');
    const asked = a?.ask('', 'x');
    a?.onResponse('b', { type: 'response', answerTo: 1, text: 'no JSON' });
    a?.onResponse('b', { type: 'response', answerTo: 1, text: '1' });
    a?.onResponse('b', { type: 'response', answerTo: 7, text: '1' });
    await turn();
    expect(await asked).toEqual({ answers: new Map(), missing: ['b', 'foreign'] });
  });
});
