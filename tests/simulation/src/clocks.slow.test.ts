/**
 * Goal: a replica with a wrong clock does not end the alerts of the others, people are still notified, and `doctor`
 * names every wrong clock.
 *
 * Method: complete services in the virtual world. A sender repeats an alert as Prometheus does.
 */
import { VirtualThread } from '@tocsin/cluster-core/testing';
import { AlertmanagerMethods } from '@tocsin/contracts';
import { findingsOf } from '@tocsin/doctor';
import { instantOf, msOf } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { timings } from './timings.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCluster } from './world/test-cluster.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const REPEAT_MS = 20_000;
const VALID_MS = 4 * REPEAT_MS;

class Sender {
  readonly cluster: TestCluster;
  alertname = 'DiskFull';
  skewMs = 0;
  isScheduler = false;
  #startsAt: number | undefined;
  #endedAt: number | undefined;
  readonly #thread: VirtualThread;

  constructor(cluster: TestCluster) {
    this.cluster = cluster;
    this.#thread = new VirtualThread(cluster.universe.world, 'sender');
  }

  /** What people were notified of, including reminders. */
  get notified(): readonly string[] {
    return this.cluster.universe.sink.arrivals.map(({ firing, reason }) =>
      reason === 'repeat interval elapsed' ? 'reminder' : firing.length > 0 ? 'firing' : 'resolved',
    );
  }

  end(at = this.cluster.now + this.skewMs): void {
    this.#endedAt = at;
  }

  async repeatFor(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += REPEAT_MS) {
      this.send();
      await this.cluster.run(REPEAT_MS);
    }
  }

  send(): void {
    const { alertmanagers, rpc } = this.cluster.universe;
    const now = this.cluster.now + this.skewMs;
    const [start, end] = [(this.#startsAt ??= now), this.#endedAt ?? now + VALID_MS];
    for (const replica of alertmanagers) {
      if (this.isScheduler) {
        const labels = [{ name: 'alertname', value: this.alertname }];
        const times = { startsAt: instantOf(start), endsAt: instantOf(end) };
        const alerts = [{ labels, annotations: [], generatorUrl: '', traceparent: '', ...times }];
        const batch = {
          number: 1,
          tenant: '',
          alerts,
          sender: 's1',
          traceparent: '',
          sentAt: instantOf(now),
        };
        void rpc
          .link({ address: '10.0.2.1:9097', thread: this.#thread }, replica.address)
          .call(AlertmanagerMethods.postAlerts, batch, { deadlineMs: 1_000 });
      } else {
        const times = { startsAt: new Date(start).toISOString(), endsAt: new Date(end).toISOString() };
        void replica.post('/api/v2/alerts', [{ labels: { alertname: this.alertname }, ...times }]);
      }
    }
  }
}

/** Starts one replica for each error of a clock. */
const withClocks = (
  skewsMs: readonly number[],
  test: (sender: Sender, cluster: TestCluster) => Promise<void>,
): Promise<void> =>
  withoutRealWorld(async () => {
    const cluster = new TestCluster({ alertmanagers: skewsMs.length });
    for (const [index, skewMs] of skewsMs.entries()) cluster.at(index).skewMs = skewMs;
    cluster.universe.start();
    await cluster.run(30_000);
    await test(new Sender(cluster), cluster);
  });

const found = async (cluster: TestCluster, name = 'sender-clock'): Promise<string> =>
  findingsOf({ replicas: await cluster.reports(), unanswered: [] })
    .flatMap(({ check, seen }) => (check === name ? seen : []))
    .join();

/** How often the alert has changed to this state on a replica. */
const changesTo = (change: string, cluster: TestCluster, index: number): number =>
  cluster.at(index).events.filter(({ event }) => JSON.stringify(event).includes(`"change":"${change}"`))
    .length;

/** Lets the alert fire a little longer, ends it, and expects one notification of each. */
async function expectFiringThenResolved(sender: Sender): Promise<void> {
  await sender.repeatFor(2 * MINUTE);
  expect(sender.notified).toEqual(['firing']);
  sender.end();
  await sender.repeatFor(80_000);
  expect(sender.notified).toEqual(['firing', 'resolved']);
}

describe('a replica with a wrong clock', () => {
  it.each([[[HOUR, 0]], [[0, HOUR]], [[-HOUR, 0]], [[0, -HOUR]], [[HOUR, 0, 0]], [[-HOUR, 0, 0]]])(
    'neither ends nor prolongs an alert on the others, and is named by doctor: %j',
    (skewsMs) =>
      withClocks(skewsMs, async (sender, cluster) => {
        const right = skewsMs.indexOf(0);
        await sender.repeatFor(3 * MINUTE);
        expect(sender.notified).toContain('firing');
        expect(changesTo('resolved', cluster, right)).toBe(0);
        expect(await found(cluster, 'clock-skew')).toMatch(/3600/);
        await cluster.run(3 * MINUTE);
        expect(cluster.at(right).tenant.alerts.countByState(cluster.now).active).toBe(0);
        expect(sender.notified).toContain('resolved');
      }),
  );

  it('gets the alerts of its peers while it uses the time of the majority', () =>
    withClocks([HOUR, 0, 0], async (_, cluster) => {
      await cluster.answer(cluster.at(1).post('/api/v2/alerts', [{ labels: { alertname: 'DiskFull' } }]));
      await cluster.run(5_000);
      expect(cluster.at(0).tenant.alerts.size).toBe(1);
    }));

  it('exchanges alerts again when its clock is corrected', () =>
    withClocks([HOUR, 0], async (_, cluster) => {
      cluster.at(0).skewMs = 0;
      await cluster.run(30_000);
      await cluster.answer(cluster.at(1).post('/api/v2/alerts', [{ labels: { alertname: 'DiskFull' } }]));
      await cluster.run(5_000);
      expect(cluster.at(0).tenant.alerts.size).toBe(1);
    }));

  it.each([
    [[6 * MINUTE, 0, 0]],
    [[0, 0, 6 * MINUTE]],
    [[-8_000, 0, 0]],
    [[-6 * MINUTE, 0, 0]],
    [[5 * HOUR, 0, 0]],
    [[0, 0, 30 * HOUR]],
    [[0, 0, -5 * HOUR]],
  ])('notifies once of an alert and once of its end if the clocks are off by %j ms', (skewsMs) =>
    withClocks(skewsMs, expectFiringThenResolved),
  );

  it.each([[[6 * MINUTE, 0, 0]], [[-HOUR, 0, 0]]])(
    'lets an alert time out on time if the clocks are off by %j ms',
    (skewsMs) =>
      withClocks(skewsMs, async (sender, cluster) => {
        await sender.repeatFor(40_000);
        await cluster.run(2 * MINUTE);
        expect(sender.notified).toEqual(['firing', 'resolved']);
      }),
  );

  it.each([
    { replicas: 3, index: 0, skewMs: 6 * MINUTE },
    { replicas: 3, index: 2, skewMs: 5 * HOUR },
    { replicas: 2, index: 0, skewMs: 5 * HOUR },
    { replicas: 2, index: 0, skewMs: -HOUR },
  ])('ignores that clock $index of $replicas jumps by $skewMs ms and back', ({ replicas, index, skewMs }) =>
    withClocks(Array<number>(replicas).fill(0), async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      cluster.at(index).skewMs = skewMs;
      await sender.repeatFor(80_000);
      cluster.at(index).skewMs = 0;
      await expectFiringThenResolved(sender);
    }),
  );

  it.each([2, 3])('does not end the alerts of its peers after it was cut off, as one of %d', (replicas) =>
    withClocks(Array<number>(replicas).fill(0), async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      cluster.at(0).crash();
      cluster.at(0).skewMs = 3 * MINUTE;
      cluster.isolate(0);
      cluster.at(0).start();
      await sender.repeatFor(40_000);
      cluster.heal();
      await cluster.run(40_000);
      expect(changesTo('resolved', cluster, 1)).toBe(0);
    }),
  );

  it('follows when all clocks are corrected', () =>
    withClocks([-HOUR, -HOUR, -HOUR], async (sender, cluster) => {
      for (const replica of cluster.universe.alertmanagers) replica.skewMs = 0;
      await sender.repeatFor(20_000);
      await expectFiringThenResolved(sender);
    }));

  it('keeps the time of the majority when it is left alone', () =>
    withClocks([6 * MINUTE, 0, 0], async (sender, cluster) => {
      cluster.at(1).crash();
      cluster.at(2).crash();
      await expectFiringThenResolved(sender);
    }));

  it('does not postpone the reminders of its peers', () =>
    withClocks([HOUR, 0, 0], async (sender, cluster) => {
      await sender.repeatFor(20_000);
      cluster.at(0).crash();
      await sender.repeatFor(timings.repeatIntervalMs + 3 * MINUTE);
      expect(sender.notified).toEqual(['firing', 'reminder']);
    }));

  it.each([HOUR, -HOUR])('creates and obeys silences on time if it is off by %d ms', (skewMs) =>
    withClocks([skewMs, 0, 0], async (sender, cluster) => {
      const silence = {
        matchers: [{ name: 'alertname', value: 'DiskFull', isRegex: false }],
        startsAt: new Date(cluster.now).toISOString(),
        endsAt: new Date(cluster.now + 100_000).toISOString(),
        createdBy: 'ada',
        comment: 'maintenance',
      };
      await cluster.answer(cluster.at(0).post('/api/v2/silences', silence));
      await sender.repeatFor(100_000);
      expect(sender.notified).toEqual([]);
      await sender.repeatFor(MINUTE);
      expect(sender.notified).toEqual(['firing']);
    }),
  );
});

describe('a sender with a wrong clock', () => {
  it.each([
    [-10 * MINUTE, 'the clock of scheduler s1 is 600 s behind'],
    [10 * MINUTE, 'the clock of scheduler s1 is 600 s ahead'],
  ])('is understood and reported if it is a scheduler that is off by %d ms', (skewMs, line) =>
    withClocks([0], async (sender, cluster) => {
      Object.assign(sender, { skewMs, isScheduler: true });
      await sender.repeatFor(20_000);
      const [{ endsAt } = { endsAt: instantOf(0) }] = cluster.at(0).tenant.alerts.alerts();
      expect(msOf(endsAt) - cluster.now).toBeCloseTo(VALID_MS - 20_000, -3);
      await expectFiringThenResolved(sender);
      expect(await found(cluster)).toContain(line);
    }),
  );

  it('causes a warning and a finding while its alerts arrive expired', () =>
    withClocks([0], async (sender, cluster) => {
      sender.skewMs = -10 * MINUTE;
      await sender.repeatFor(2 * MINUTE);
      expect(await found(cluster)).toContain('arrive 520 s after their end, so nobody is notified');
      const warnings = cluster.universe.trace.lines.filter(({ text }) => /^WARN.*sender-clock/.test(text));
      expect(warnings).toHaveLength(1);
      sender.skewMs = 0;
      await sender.repeatFor(6 * MINUTE);
      expect(await found(cluster)).toBe('');
    }));

  it('causes a warning and a finding while its alerts expire between two repeats', () =>
    withClocks([0], async (sender, cluster) => {
      sender.skewMs = 10_000 - VALID_MS;
      await sender.repeatFor(2 * REPEAT_MS);
      expect(await found(cluster)).toBe('');
      await sender.repeatFor(MINUTE);
      expect(await found(cluster)).toContain('expire 10 s before they are repeated');
      const warnings = cluster.universe.trace.lines.filter(({ text }) => /^WARN.*sender-clock/.test(text));
      expect(warnings).toHaveLength(1);
    }));

  it('does not delay the timeout of a short-lived Watchdog, even when it is reported', () =>
    withClocks([0], async (sender, cluster) => {
      Object.assign(sender, { alertname: 'Watchdog', skewMs: 12_000 - VALID_MS });
      await sender.repeatFor(2 * MINUTE);
      expect(await found(cluster)).toContain('before they are repeated');
      sender.send();
      const firing = (): number => cluster.at(0).tenant.alerts.countByState(cluster.now).active;
      await cluster.run(11_000);
      expect(firing()).toBe(1);
      await cluster.run(2_000);
      expect(firing()).toBe(0);
    }));

  it('causes a warning and a finding while it repeats alerts that start in the future', () =>
    withClocks([0], async (sender, cluster) => {
      sender.skewMs = 10 * MINUTE;
      await sender.repeatFor(2 * MINUTE);
      expect(await found(cluster)).toContain('start 500 s in the future, so their ends are notified late');
      const warnings = cluster.universe.trace.lines.filter(({ text }) => /^WARN.*sender-clock/.test(text));
      expect(warnings).toHaveLength(1);
    }));

  it('is not suspected because it repeats an alert that is planned for a fixed time', () =>
    withClocks([0], async (sender, cluster) => {
      sender.skewMs = 10 * MINUTE;
      sender.end(cluster.now + HOUR);
      await sender.repeatFor(2 * MINUTE);
      expect(await found(cluster)).toBe('');
    }));

  it('is not suspected because a pair of servers repeats two different ends', () =>
    withClocks([0], async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      const endedAt = cluster.now;
      for (let round = 0; round < 10; round++) {
        sender.end(endedAt - (round % 2) * 10_000);
        await sender.repeatFor(20_000);
      }
      expect(await found(cluster)).toBe('');
    }));
});
