/** People resend dead letters after they have repaired a receiver, in a cluster of three in virtual time. */
import type { DeadLetterSummary } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const API = '/api/v2/tocsin';
const MINUTE = 60_000;
const configuration = (sendResolved: boolean): string => `
route: {receiver: team, group_by: [alertname], group_wait: 5s, group_interval: 1m, repeat_interval: 4h}
receivers:
  - name: team
    webhook_configs: [{url: 'http://sink/team', send_resolved: ${sendResolved}}]
`;

class Outage {
  readonly cluster: TestCluster;

  constructor(cluster: TestCluster) {
    this.cluster = cluster;
    cluster.universe.sink.mode = 'refuses';
  }

  /** Each name is a letter for the group and a digit for the instance. Then one flush passes. */
  async post(names: readonly string[], state: 'firing' | 'resolved' = 'firing'): Promise<void> {
    const { now, universe } = this.cluster;
    const endsAt = new Date(state === 'firing' ? now + 60 * MINUTE : now);
    const startsAt = new Date(now - 1_000);
    const alerts = names.map(([alertname, instance]) => ({
      labels: { alertname, instance },
      startsAt,
      endsAt,
    }));
    for (const replica of universe.alertmanagers) void replica.post('/api/v2/alerts', alerts);
    await this.cluster.run(50_000);
  }

  async letters(): Promise<readonly DeadLetterSummary[]> {
    const asked = this.cluster.at(0).get(`${API}/deadletters`, [['replicas', 'all']]);
    return (await this.cluster.answer(asked)) as readonly DeadLetterSummary[];
  }

  /** Repairs the receiver and resends each letter at all these replicas at once. Returns the statuses. */
  async resendAll(...replicas: readonly number[]): Promise<readonly unknown[]> {
    const { cluster } = this;
    cluster.universe.sink.mode = 'works';
    const statuses: unknown[] = [];
    for (const { id } of await this.letters()) {
      const requests = replicas.map((at) =>
        cluster.at(at).post(`${API}/deadletters/resend?replicas=all`, { id }),
      );
      for (const request of requests)
        statuses.push(((await cluster.answer(request)) as { status?: string }).status);
    }
    return statuses;
  }

  get messages(): readonly string[] {
    return this.cluster.universe.sink.arrivals
      .map(({ firing, groupKey, resolved }) => {
        const group = groupKey.startsWith('resend:') ? 'resend' : /"(.)"/.exec(groupKey)?.[1];
        return `${group}: ${firing.length} firing, ${resolved.length} resolved`;
      })
      .toSorted();
  }
}

/** Each replica has its own receivers, so only the cluster can prevent duplicates. */
const during = (
  isStoreShared: boolean,
  sendResolved: boolean,
  test: (outage: Outage) => Promise<void>,
): Promise<void> =>
  withCluster({ receivers: 0, isStoreShared }, async (cluster) => {
    for (const replica of cluster.universe.alertmanagers) await replica.reload(configuration(sendResolved));
    await test(new Outage(cluster));
  });

describe('resending all dead letters', () => {
  it.each([false, true])(
    'at two replicas sends each problem once, in its newest state (database: %s)',
    (isStoreShared) =>
      during(isStoreShared, false, async (outage) => {
        await outage.post(['A1', 'B1', 'C1', 'C2']);
        await outage.post(['C2'], 'resolved');
        await outage.post(['C1'], 'resolved');
        await outage.post(['A2']);
        // The next flush of this group has not seen the new alert yet.
        for (const replica of outage.cluster.universe.alertmanagers)
          void replica.post('/api/v2/alerts', [
            { labels: { alertname: 'B', instance: '2' }, endsAt: new Date(outage.cluster.now + 60 * MINUTE) },
          ]);
        expect(await outage.resendAll(1, 2)).not.toContain('failed');
        const messages = [
          'A: 2 firing, 0 resolved',
          'B: 2 firing, 0 resolved',
          'resend: 0 firing, 2 resolved',
        ];
        expect(outage.messages).toEqual(messages);
        expect(await outage.letters()).toEqual([]);
        await outage.cluster.run(2 * MINUTE);
        expect(outage.messages).toEqual(messages);
      }),
  );

  it('lets neither a resend nor its log entry touch a later episode', () =>
    during(false, true, async (outage) => {
      await outage.post(['A1']);
      await outage.post(['A1'], 'resolved');
      outage.cluster.universe.sink.mode = 'works';
      await outage.post(['A2']);
      expect(await outage.resendAll(2)).toEqual(['delivered']);
      await outage.post(['A1']);
      await outage.post(['A1', 'A2'], 'resolved');
      await outage.cluster.run(MINUTE);
      expect(outage.messages).toEqual([
        'A: 0 firing, 2 resolved',
        'A: 1 firing, 0 resolved',
        'A: 2 firing, 0 resolved',
        'resend: 0 firing, 1 resolved',
      ]);
    }));
});
