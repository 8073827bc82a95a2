/** A mail to two people, of whom the mail server refuses one, in a cluster of three in virtual time. */
import type { SmtpAnswer } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const MINUTE = 60_000;
const CONFIGURATION = `
route: {receiver: team, group_by: [alertname], group_wait: 5s, group_interval: 1m, repeat_interval: 10m}
receivers:
  - name: team
    email_configs:
      - to: ann@x.test, bob@x.test
        from: am@x.test
        smarthost: mail:25
        send_resolved: true
        html: ''
        text: text
        headers:
          Subject: '{{ len .Alerts.Firing }} firing'
          Instances: '{{ range .Alerts }}{{ .Labels.instance }}{{ end }}'
`;

class Office {
  readonly cluster: TestCluster;
  /** The subjects of the mails that each person got. */
  readonly ann: string[] = [];
  readonly bob: string[] = [];
  readonly messageIdsOfAnn = new Set<string>();
  /** For each mail to ann, one letter for each of its alerts. */
  readonly instancesOfAnn: string[] = [];
  /** The reply to bob's address. */
  code = 450;

  constructor(cluster: TestCluster) {
    this.cluster = cluster;
    cluster.universe.mail = ({ to, message }): SmtpAnswer => {
      const header = (name: string): string => new RegExp(`^${name}: (.*)`, 'm').exec(message)?.[1] ?? '';
      const refusal = { code: this.code, text: `${this.code} no`, recipient: 'bob@x.test' };
      const refused = this.code !== 250 && to.includes(refusal.recipient) ? [refusal] : [];
      if (refused.length === to.length) return { ...refusal, refused: [] };
      if (to.includes('ann@x.test')) {
        this.ann.push(header('Subject'));
        this.messageIdsOfAnn.add(header('Message-Id'));
        this.instancesOfAnn.push(header('Instances'));
      }
      if (to.includes('bob@x.test') && refused.length === 0) this.bob.push(header('Subject'));
      return { code: 250, text: 'ok', refused };
    };
  }

  /** All episodes have the same start, as after an alert has timed out. Then two minutes pass. */
  async post(instances: string, state: 'firing' | 'resolved' = 'firing'): Promise<void> {
    const { now, universe } = this.cluster;
    const endsAt = new Date(state === 'firing' ? now + 60 * MINUTE : now);
    const alerts = [...instances].map((instance) => ({
      labels: { alertname: instance.toUpperCase() === instance ? instance : 'Down', instance },
      startsAt: new Date(now - universe.world.now),
      endsAt,
    }));
    for (const replica of universe.alertmanagers) void replica.post('/api/v2/alerts', alerts);
    await this.cluster.run(2 * MINUTE);
  }
}

/** Each replica has its own receivers, so only the cluster can tell it who has the mail. */
const inOffice = (test: (office: Office) => Promise<void>): Promise<void> =>
  withCluster({ receivers: 0 }, async (cluster) => {
    for (const replica of cluster.universe.alertmanagers) await replica.reload(CONFIGURATION);
    await test(new Office(cluster));
  });

describe('a mail that reached one of two recipients', () => {
  it.each([450, 550, 554])('is retried only for the other after %i, by all replicas and flushes', (code) =>
    inOffice(async (office) => {
      const { cluster } = office;
      office.code = code;
      await office.post('a');
      cluster.at(0).crash();
      await cluster.run(2 * MINUTE);
      expect([office.ann, office.bob]).toEqual([['1 firing'], []]);
      expect([...cluster.at(1).tenant.log.nflog.entries()]).toEqual([]);
      office.code = 250;
      await cluster.run(3 * MINUTE);
      expect([office.ann, office.bob]).toEqual([['1 firing'], ['1 firing']]);
      expect([...cluster.at(1).tenant.log.nflog.entries()]).toHaveLength(1);
    }),
  );

  it('is not sent again after all replicas have crashed', () =>
    inOffice(async (office) => {
      await office.post('a');
      for (const replica of office.cluster.universe.alertmanagers) replica.crash();
      for (const replica of office.cluster.universe.alertmanagers) replica.start();
      office.code = 250;
      await office.cluster.run(3 * MINUTE);
      expect([office.ann, office.bob]).toEqual([['1 firing'], ['1 firing']]);
    }));

  it('is followed by every change, and by reminders, each with its own message ID', () =>
    inOffice(async (office) => {
      await office.post('a');
      await office.post('b');
      await office.cluster.run(10 * MINUTE);
      await office.post('ab', 'resolved');
      await office.post('a');
      expect(office.ann).toEqual(['1 firing', '2 firing', '2 firing', '0 firing', '1 firing']);
      expect(office.messageIdsOfAnn.size).toBe(5);
    }));

  it('is corrected if it said "resolved" and the alert fires again', () =>
    inOffice(async (office) => {
      office.code = 250;
      await office.post('a');
      office.code = 450;
      await office.post('a', 'resolved');
      await office.post('a');
      expect(office.ann).toEqual(['1 firing', '0 firing', '1 firing']);
    }));

  it('is not repeated if it was a digest', () =>
    inOffice(async (office) => {
      const { universe } = office.cluster;
      const { mail } = universe;
      universe.mail = () => ({ code: 421, text: '421 closed', refused: [] });
      await office.post('ABCDEFGHIJKLMNO');
      universe.mail = mail;
      await office.cluster.run(3 * MINUTE);
      const mails = office.instancesOfAnn;
      expect([...mails.join('')].toSorted().join('')).toBe('ABCDEFGHIJKLMNO');
      // Each replica may find out with one mail that the server works again. One digest covers the rest.
      expect(mails.filter((each) => each.length > 1)).toHaveLength(1);
      expect(mails.length).toBeLessThanOrEqual(universe.alertmanagers.length + 1);
    }));
});
