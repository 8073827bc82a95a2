/**
 * Goal: a wrong clock of a replica or a sender neither ends an alert nor hides its end, and operators learn of it.
 *
 * Method: complete services in the virtual world. A sender repeats an alert as Prometheus does.
 */
import { findingsOf } from '@tocsin/cluster';
import { VirtualThread } from '@tocsin/cluster/testing';
import { AlertmanagerMethods } from '@tocsin/contracts';
import { instantOf, msOf } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { timings } from './timings.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCluster } from './world/test-cluster.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const VALID_MS = 4 * timings.resendMs;

class Sender {
  readonly cluster: TestCluster;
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

  get news(): readonly string[] {
    return this.notified.filter((each) => each !== 'reminder');
  }

  /** Makes the alert older than any error of a clock, so that its start says nothing about the time. */
  startLongAgo(): void {
    this.#startsAt = this.cluster.now - 48 * HOUR;
  }

  end(at = this.cluster.now + this.skewMs): void {
    this.#endedAt = at;
  }

  async repeatFor(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += timings.resendMs) {
      this.send();
      await this.cluster.run(timings.resendMs);
    }
  }

  send(): void {
    const { alertmanagers, rpc } = this.cluster.universe;
    const now = this.cluster.now + this.skewMs;
    const [start, end] = [(this.#startsAt ??= now), this.#endedAt ?? now + VALID_MS];
    for (const replica of alertmanagers) {
      if (this.isScheduler) {
        const labels = [{ name: 'alertname', value: 'DiskFull' }];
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
        void replica.post('/api/v2/alerts', [{ labels: { alertname: 'DiskFull' }, ...times }]);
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

/** Lets the alert fire a little longer, ends it, and expects one notification of each. */
async function expectFiringThenResolved(sender: Sender): Promise<void> {
  await sender.repeatFor(2 * MINUTE);
  expect(sender.notified).toEqual(['firing']);
  sender.end();
  await sender.repeatFor(80_000);
  expect(sender.notified).toEqual(['firing', 'resolved']);
}

describe('a replica with a wrong clock', () => {
  it.each([
    [[6 * MINUTE, 0, 0]],
    [[0, 0, 6 * MINUTE]],
    [[-8_000, 0, 0]],
    [[-6 * MINUTE, 0, 0]],
    [[5 * HOUR, 0, 0]],
    [[0, 0, 30 * HOUR]],
    [[0, 0, -5 * HOUR]],
    [[6 * MINUTE, 0]],
    [[0, 4 * MINUTE]],
    [[0, VALID_MS]],
    [[-3 * MINUTE, 0]],
    [[5 * HOUR, 0]],
    [[3 * MINUTE, 0, -MINUTE]],
  ])('notifies once of an alert and once of its end if the clocks are off by %j ms', (skewsMs) =>
    withClocks(skewsMs, async (sender) => {
      sender.startLongAgo();
      await expectFiringThenResolved(sender);
    }),
  );

  it.each([[[6 * MINUTE, 0, 0]], [[-HOUR, 0, 0]], [[6 * MINUTE, 0]], [[-3 * MINUTE, 0]]])(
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

  it.each([[[6 * MINUTE, 0]], [[-3 * MINUTE, 0]]])(
    'goes on when the clocks were off by %j ms from the start and are corrected',
    (skewsMs) =>
      withClocks(skewsMs, async (sender, cluster) => {
        await sender.repeatFor(MINUTE);
        cluster.at(0).skewMs = 0;
        await expectFiringThenResolved(sender);
      }),
  );

  it.each([
    { replicas: 3, skewMs: 6 * MINUTE },
    { replicas: 3, skewMs: -HOUR },
    { replicas: 2, skewMs: 3 * MINUTE },
  ])('gets an alert before it meets its peers, as one of $replicas that is off by $skewMs ms', (each) =>
    withClocks(Array<number>(each.replicas).fill(0), async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      const replica = cluster.at(0);
      replica.crash();
      replica.skewMs = each.skewMs;
      replica.start();
      await cluster.universe.world.runUntil(() => replica.state === 'up', 1_000);
      sender.send();
      // No repeat repairs the alert before the next flush.
      await cluster.run(70_000);
      expect(sender.notified).not.toContain('resolved');
      sender.end();
      await sender.repeatFor(80_000);
      expect(sender.notified.at(-1)).toBe('resolved');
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
      const ends = cluster
        .at(1)
        .events.filter(({ event }) => JSON.stringify(event).includes('"change":"resolved"'));
      expect(ends).toEqual([]);
      await sender.repeatFor(MINUTE);
      expect(sender.notified.at(-1)).not.toBe('resolved');
    }),
  );

  it.each([
    { replicas: 3, skewMs: 3 * MINUTE },
    { replicas: 1, skewMs: 6 * MINUTE },
  ])('keeps its alerts firing if it restarts $skewMs ms ahead and meets none of $replicas', (each) =>
    withClocks(Array<number>(each.replicas).fill(0), async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      for (const replica of cluster.universe.alertmanagers) replica.crash();
      cluster.at(0).skewMs = each.skewMs;
      cluster.at(0).start();
      await sender.repeatFor(2 * MINUTE);
      expect(sender.notified).toEqual(['firing']);
      sender.end();
      await sender.repeatFor(80_000);
      expect(sender.notified).toEqual(['firing', 'resolved']);
    }),
  );

  it('does not let such an alert time out while its end moves forward', () =>
    withClocks([0], async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      cluster.at(0).crash();
      cluster.at(0).skewMs = 2 * MINUTE;
      cluster.at(0).start();
      await sender.repeatFor(7 * MINUTE);
      expect(sender.notified).toEqual(['firing']);
    }));

  it('is not suspected when the same end is repeated after a long downtime', () =>
    withClocks([0], async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      cluster.at(0).crash();
      await cluster.run(3 * MINUTE);
      sender.end(cluster.now - MINUTE);
      cluster.at(0).start();
      await sender.repeatFor(2 * MINUTE);
      expect(sender.notified).toEqual(['firing', 'resolved']);
    }));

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

  it.each([[[HOUR, 0, 0]], [[HOUR, 0]]])('does not postpone the reminders of its peers: %j', (skewsMs) =>
    withClocks(skewsMs, async (sender, cluster) => {
      await sender.repeatFor(20_000);
      cluster.at(0).crash();
      await sender.repeatFor(timings.repeatIntervalMs + 3 * MINUTE);
      expect(sender.notified).toEqual(['firing', 'reminder']);
    }),
  );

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

describe('a single replica whose clock jumps ahead', () => {
  const JUMPS_MS = [VALID_MS - 10_000, 6 * MINUTE, 5 * HOUR];

  it.each(JUMPS_MS)('keeps an alert firing if the jump by %d ms is wrong, and when it is undone', (jumpMs) =>
    withClocks([0], async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      cluster.at(0).skewMs = jumpMs;
      await sender.repeatFor(5 * MINUTE);
      cluster.at(0).skewMs = 0;
      await sender.repeatFor(MINUTE);
      sender.end();
      await sender.repeatFor(80_000);
      expect(sender.news).toEqual(['firing', 'resolved']);
    }),
  );

  it.each(JUMPS_MS)('notifies of a new alert and its end after a wrong jump by %d ms', (jumpMs) =>
    withClocks([0], async (sender, cluster) => {
      cluster.at(0).skewMs = jumpMs;
      await cluster.run(5_000);
      await expectFiringThenResolved(sender);
    }),
  );

  it.each(JUMPS_MS)('uses the new time and sends ends at once if the jump by %d ms is right', (jumpMs) =>
    withClocks([-jumpMs], async (sender, cluster) => {
      sender.startLongAgo();
      await sender.repeatFor(MINUTE);
      cluster.at(0).skewMs = 0;
      await sender.repeatFor(2 * MINUTE);
      const [{ updatedAt } = { updatedAt: instantOf(0) }] = cluster.at(0).tenant.alerts.alerts();
      expect(msOf(updatedAt) - cluster.now).toBeCloseTo(-timings.resendMs, -3);
      sender.end();
      await sender.repeatFor(80_000);
      expect(sender.news).toEqual(['firing', 'resolved']);
    }),
  );

  it.each(['repeats', 'ends'])('waits for the sender after a sleep of hours, which then %s', (next) =>
    withClocks([0], async (sender, cluster) => {
      await sender.repeatFor(MINUTE);
      cluster.at(0).skewMs = sender.skewMs = 5 * HOUR;
      await cluster.run(50_000);
      expect(sender.news).toEqual(['firing']);
      if (next === 'ends') sender.end(cluster.now + sender.skewMs - 10 * MINUTE);
      sender.send();
      await cluster.run(3 * MINUTE);
      expect(sender.news).toEqual(['firing', 'resolved']);
    }),
  );

  it('notifies of a second episode although the log entry of the first has expired by the new time', () =>
    withClocks([0], async (sender, cluster) => {
      await expectFiringThenResolved(sender);
      cluster.at(0).skewMs = 5 * HOUR;
      await cluster.run(3 * MINUTE);
      await new Sender(cluster).repeatFor(20_000);
      expect(sender.news).toEqual(['firing', 'resolved', 'firing']);
    }));

  it('lets alerts time out as usual an hour after the jump', () =>
    withClocks([-6 * MINUTE], async (sender, cluster) => {
      cluster.at(0).skewMs = 0;
      await cluster.run(HOUR + 5_000);
      sender.startLongAgo();
      sender.send();
      await cluster.run(3 * MINUTE);
      expect(sender.news).toEqual(['firing', 'resolved']);
    }));
});

describe('a sender with a wrong clock', () => {
  const found = async (cluster: TestCluster): Promise<string> =>
    findingsOf({ replicas: await cluster.reports(), unanswered: [] })
      .flatMap(({ check, seen }) => (check === 'sender-clock' ? seen : []))
      .join();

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
      await sender.repeatFor(2 * timings.resendMs);
      expect(await found(cluster)).toBe('');
      await sender.repeatFor(MINUTE);
      expect(await found(cluster)).toContain('expire 10 s before they are repeated');
      const warnings = cluster.universe.trace.lines.filter(({ text }) => /^WARN.*sender-clock/.test(text));
      expect(warnings).toHaveLength(1);
    }));

  it('no longer causes false ends once an alert has twice expired between two repeats', () =>
    withClocks([0], async (sender, cluster) => {
      sender.skewMs = 8_000 - VALID_MS;
      await sender.repeatFor(3 * timings.resendMs);
      await cluster.run(10_000);
      const { length } = sender.news;
      await sender.repeatFor(7 * MINUTE);
      expect(sender.news.slice(length)).not.toContain('resolved');
      expect(await found(cluster)).toContain('expire 12 s before they are repeated');
      sender.end();
      await sender.repeatFor(80_000);
      expect(sender.news.at(-1)).toBe('resolved');

      await cluster.run(HOUR);
      const next = Object.assign(new Sender(cluster), { skewMs: sender.skewMs });
      const before = next.news.length;
      next.send();
      await cluster.run(3 * MINUTE);
      expect(next.news.slice(before)).toEqual(['firing']);
      await cluster.run(3 * MINUTE);
      expect(next.news.slice(before)).toEqual(['firing', 'resolved']);
    }));

  it('is taken at its word again when its clock is corrected', () =>
    withClocks([0], async (sender, cluster) => {
      sender.skewMs = 8_000 - VALID_MS;
      await sender.repeatFor(2 * MINUTE);
      sender.skewMs = 0;
      await sender.repeatFor(6 * MINUTE);
      expect(await found(cluster)).toBe('');
      await cluster.run(2 * MINUTE);
      expect(sender.news.at(-1)).toBe('resolved');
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
