import { emptyNotifyRequest, type NotifyRequest } from '@tocsin/contracts';
import { instantOf } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DIGEST_ABOVE, DIGEST_ALERTS_MAX, digestOf, type Digest } from './digest.ts';

const MINUTE = 60_000;

interface Given {
  readonly names: readonly string[];
  readonly severity?: string;
  readonly isResolved?: boolean;
  readonly isUpdate?: boolean;
}

const waiting = ({ names, severity = '', isResolved = false, isUpdate = false }: Given, at: number) =>
  ({
    ...emptyNotifyRequest,
    notificationId: `n${at}`,
    receiver: { groupName: 'ops', integration: 'slack', index: 0 },
    groupKey: `{}:{instance="${at}"}`,
    groupLabels: [
      { name: 'cluster', value: 'a' },
      { name: 'instance', value: String(at) },
    ],
    alerts: names.map((name) => ({
      labels: [
        { name: 'alertname', value: name },
        { name: 'instance', value: String(at) },
        ...(severity === '' ? [] : [{ name: 'severity', value: severity }]),
      ],
      annotations: [],
      startsAt: instantOf(0),
      ...(isResolved ? { endsAt: instantOf(1) } : {}),
      generatorUrl: '',
    })),
    reason: isResolved ? 'all alerts resolved' : 'first notification',
    externalUrl: 'http://alertmanager',
    receiverData: new Map(isUpdate ? [['threadTs', '1']] : []),
  }) satisfies NotifyRequest;

const many = (count: number, given: Given): Given[] => Array.from({ length: count }, () => given);
const requestsOf = (given: readonly Given[]): NotifyRequest[] => given.map(waiting);

/** Returns all digests, and the notifications that are sent one by one. */
function digestAll(requests: readonly NotifyRequest[]): {
  digests: Digest[];
  left: readonly NotifyRequest[];
} {
  const digests: Digest[] = [];
  let left = requests;
  for (;;) {
    const digest = digestOf(left, { waitedMs: MINUTE }, () => '');
    if (digest === undefined) return { digests, left };
    digests.push(digest);
    left = left.filter((_, at) => !digest.members.includes(at));
  }
}

const anyGiven = fc.record({
  names: fc.array(fc.constantFrom('DiskFull', 'Down', 'Slow', 'x'.repeat(300), 'y'.repeat(800)), {
    minLength: 1,
    maxLength: 4,
  }),
  severity: fc.constantFrom('', 'critical', 'warning'),
  isResolved: fc.boolean(),
  isUpdate: fc.boolean(),
});

describe('notifications that waited for a destination', () => {
  it('are sent once, in a digest with all alerts and their names, or separately', () => {
    fc.assert(
      fc.property(fc.array(anyGiven, { maxLength: 80 }), (given) => {
        const requests = requestsOf(given);
        const { digests, left } = digestAll(requests);
        const sent = [...digests.flatMap(({ request }) => request.standsFor ?? []), ...left.map(idOf)];
        expect(sent.toSorted()).toEqual(requests.map(idOf).toSorted());
        const byId = new Map(requests.map((each) => [each.notificationId, each]));
        for (const { request } of digests) {
          const alerts = (request.standsFor ?? []).flatMap((id) => byId.get(id)?.alerts ?? []);
          expect(new Set(request.alerts.map(textOf))).toEqual(new Set(alerts.map(textOf)));
          expect(new Set(request.alerts.map(textOf)).size).toBe(request.alerts.length);
          for (const { labels } of alerts) expect(request.notice).toContain(`\n${labels[0]?.value}: `);
        }
      }),
    );
  });

  it('are sent one by one if there are few, and in one message if there are many', () => {
    expect(digestAll(requestsOf(many(DIGEST_ABOVE, { names: ['Down'] }))).digests).toEqual([]);
    const { digests, left } = digestAll(requestsOf(many(DIGEST_ABOVE + 1, { names: ['Down'] })));
    expect([digests.length, left.length]).toEqual([1, 0]);
  });

  it('are summarised with numbers, the most frequent alerts, and a link', () => {
    const given = [
      ...many(9, { names: ['Slow'], isResolved: true }),
      ...many(3, { names: ['Down', 'Slow'] }),
      ...many(20, { names: ['DiskFull'] }),
    ];
    const { request } = digestOf(requestsOf(given), { waitedMs: 12 * MINUTE }, () => '') ?? {};
    expect(request?.notice?.split('\n')).toEqual([
      'This is for 32 notifications that could not be delivered for 12m: 26 firing, 9 resolved.',
      'DiskFull: 20 firing',
      'Down: 3 firing',
      'Slow: 3 firing, 9 resolved',
      'http://alertmanager/#/alerts?receiver=ops',
    ]);
    expect(request?.groupLabels).toEqual([{ name: 'cluster', value: 'a' }]);
    expect(request?.alerts.at(-1)?.endsAt).toBeDefined();
  });

  it('are combined by severity, urgent ones first, so that three critical ones are sent separately', () => {
    const given = [
      ...many(200, { names: ['Slow'], severity: 'warning' }),
      ...many(3, { names: ['Down'], severity: 'critical' }),
      ...many(20, { names: ['Lost'], severity: 'page' }),
    ];
    const { digests, left } = digestAll(requestsOf(given));
    expect(digests.map(({ members }) => members.length)).toEqual([20, 200]);
    expect(left.map(({ alerts }) => alerts.length)).toEqual([1, 1, 1]);
  });

  it('are sent separately if they update an existing message', () => {
    const given = [...many(11, { names: ['Down'] }), ...many(11, { names: ['Down'], isUpdate: true })];
    expect(digestAll(requestsOf(given)).left).toHaveLength(11);
  });

  it('never lead to a digest that is too large to send or read', () => {
    const names = Array.from({ length: 300 }, (_, at) => `Alert${at}`);
    const { digests, left } = digestAll(requestsOf(names.map((name) => ({ names: [name] }))));
    for (const { request } of digests) expect(request.notice?.length).toBeLessThan(1_000);
    expect([digests.length < 25, left.length <= DIGEST_ABOVE]).toEqual([true, true]);
    const large = requestsOf(many(12, { names: Array.from({ length: 400 }, () => 'Down') }));
    for (const { request } of digestAll(large).digests)
      expect(request.alerts.length).toBeLessThanOrEqual(DIGEST_ALERTS_MAX);
  });
});

const idOf = ({ notificationId }: NotifyRequest): string => notificationId;
const textOf = (alert: object): string => JSON.stringify(alert);
