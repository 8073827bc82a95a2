/** Compares the preview with the notifications that the service then sends, under virtual time. */
import fc from 'fast-check';
import type { Preview } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const START = Date.UTC(2026, 10, 22, 12);
const labels = { alertname: 'Down', instance: 'a' };

async function previewed(alertmanager: TestAlertmanager, query: string): Promise<Preview> {
  const { status, body } = await alertmanager.request(
    'GET',
    `/api/v2/tocsin/preview?labels=alertname%3DDown&labels=instance%3Da${query}`,
  );
  if (status !== 200) throw new Error(`${status}: ${JSON.stringify(body)}`);
  return body as Preview;
}

/** Notifications that contain the alert: delay, reason, and whether it is resolved. */
const sentOf = (
  alertmanager: TestAlertmanager,
  since: number,
): readonly (readonly [number, string, boolean])[] =>
  alertmanager.notified
    .filter(({ at }) => at >= since)
    .flatMap(({ at, reason, firing, resolved }): (readonly [number, string, boolean])[] => {
      if (firing.includes('a')) return [[at - since, reason, false]];
      return resolved.includes('a') ? [[at - since, reason, true]] : [];
    });

const predictedOf = (preview: Preview): readonly (readonly [number, string, boolean])[] =>
  preview.routes.flatMap(({ items }) =>
    items.flatMap((item): (readonly [number, string, boolean])[] =>
      item.kind === 'notification' ? [[item.afterMs, item.reason, item.isResolved]] : [],
    ),
  );

const span = (max: number, unit: number): fc.Arbitrary<number> =>
  fc.integer({ min: 1, max }).map((n) => n * unit);
const scene = fc.record({
  groupWait: fc.integer({ min: 0, max: 60 }).map((n) => n * SECOND),
  groupInterval: span(12, 30 * SECOND),
  repeatInterval: span(60, MINUTE),
  sendResolved: fc.boolean(),
  resolvesAfter: fc.option(span(3 * 60, 37 * SECOND), { nil: undefined }),
  /** Another alert of the group fires first, and keeps firing. */
  other: fc.option(span(600, SECOND), { nil: undefined }),
  /** A third alert resolved shortly before. */
  ended: fc.boolean(),
  /** The alert fired before, its receiver was notified, and it resolved. */
  firedBefore: fc.boolean(),
  silence: fc.option(fc.tuple(span(60, MINUTE), span(60, 61 * SECOND)), { nil: undefined }),
  isMutedAtOne: fc.boolean(),
});

describe('preview', () => {
  it('lists exactly the notifications that are then sent', async () => {
    await fc.assert(
      fc.asyncProperty(scene, async (drawn) => {
        const alertmanager = new TestAlertmanager({
          turn,
          wallStart: START,
          // The preview does not predict when expired log entries are deleted.
          settings: { maintenanceIntervalMs: 24 * HOUR, alertsGcIntervalMs: 24 * HOUR },
          configuration: configurationOf({
            sendResolved: drawn.sendResolved,
            route: {
              group_wait: `${drawn.groupWait}ms`,
              group_interval: `${drawn.groupInterval}ms`,
              repeat_interval: `${drawn.repeatInterval}ms`,
            },
            routes: [
              {
                matchers: ['alertname="Down"'],
                ...(drawn.isMutedAtOne ? { mute_time_intervals: ['one'] } : {}),
              },
            ],
            more: {
              time_intervals: [
                { name: 'one', time_intervals: [{ times: [{ start_time: '13:00', end_time: '13:40' }] }] },
              ],
            },
          }),
        });
        await alertmanager.start();
        const fire = (instance: string, endsAt: string): Promise<void> =>
          alertmanager.post({ labels: { ...labels, instance }, startsAt: alertmanager.time(), endsAt });
        if (drawn.firedBefore) {
          await fire('a', alertmanager.time(20 * SECOND + drawn.groupWait));
          await alertmanager.run(30 * SECOND + drawn.groupWait + 13);
        }
        if (drawn.other !== undefined) {
          await fire('b', alertmanager.time(99 * HOUR));
          if (drawn.ended) await fire('c', alertmanager.time(drawn.other));
          await alertmanager.run(drawn.other + 17);
        }
        if (drawn.silence !== undefined) {
          const [from, length] = drawn.silence;
          await alertmanager.request('POST', '/api/v2/silences', {
            matchers: [{ name: 'instance', value: 'a', isRegex: false, isEqual: true }],
            startsAt: alertmanager.time(from),
            endsAt: alertmanager.time(from + length),
            createdBy: 'alice',
            comment: 'maintenance',
          });
        }
        const resolves = drawn.resolvesAfter;
        const preview = await previewed(
          alertmanager,
          `&for=3h${resolves === undefined ? '' : `&resolvesAfter=${resolves / SECOND}s`}`,
        );
        const since = alertmanager.world.now;
        await fire('a', alertmanager.time(resolves ?? 99 * HOUR));
        await alertmanager.run(3 * HOUR);
        const [route] = preview.routes;
        const reached = Date.parse(route?.reachedAt ?? '') - START - since;
        // A flush takes a few turns of the event loop, so a notification at the very end may be missing.
        const isWhole = ([at]: readonly [number, string, boolean]): boolean =>
          route?.end === 'resolved' || at < Math.min(reached, 3 * HOUR);
        expect(predictedOf(preview).filter(isWhole)).toEqual(sentOf(alertmanager, since).filter(isWhole));
      }),
      { numRuns: 60 },
    );
  }, 120_000);

  it('shows that a reminder waits for the first group_interval after repeat_interval', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      wallStart: START,
      configuration: configurationOf({
        route: { group_wait: '30s', group_interval: '5m', repeat_interval: '12m' },
      }),
    });
    await alertmanager.start();
    const { summary, assumes } = await previewed(alertmanager, '&resolvesAfter=20m&for=1h');
    expect(summary).toEqual([
      'T+30s: team by webhook is notified (first notification).',
      'T+15m30s: team by webhook is notified (repeat interval elapsed).',
      'T+20m30s: team by webhook is notified that it resolved (all alerts resolved).',
    ]);
    expect(assumes).toContain('The alert resolves at 2026-11-22T12:20:00.000Z.');
  });

  it('lists at most 100 items over all routes, and says where it stops', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      wallStart: START,
      configuration: configurationOf({
        receivers: ['oncall'],
        route: { group_interval: '1s', repeat_interval: '1s' },
        routes: [
          { receiver: 'team', continue: true, matchers: ['alertname="Down"'] },
          { receiver: 'oncall', matchers: ['alertname="Down"'] },
        ],
      }),
    });
    await alertmanager.start();
    const { routes, summary } = await previewed(alertmanager, '&for=30d');
    expect(routes.map(({ items, end }) => [items.length, end])).toEqual([
      [100, 'limit'],
      [0, 'limit'],
    ]);
    expect(summary.at(-1)).toContain('not computed');
  });

  it('computes a limited number of flushes, even if group_interval is very short', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      wallStart: START,
      configuration: configurationOf({ route: { group_interval: '1ms', repeat_interval: '30d' } }),
    });
    await alertmanager.start();
    const { routes } = await previewed(alertmanager, '&for=30d');
    expect(routes).toMatchObject([{ end: 'limit', items: [{ kind: 'notification' }] }]);
  });

  it.each([
    ['&for=31d', 'at most 30d'],
    ['&for=0s', 'above 0'],
    ['&for=soon', 'for: '],
    ['&resolvesAfter=-1m', 'resolvesAfter: '],
    ['&labels=instance%3Db', 'given twice'],
  ])('refuses %s with 400', async (query, why) => {
    const alertmanager = new TestAlertmanager({ turn, wallStart: START, configuration: configurationOf() });
    await alertmanager.start();
    await expect(previewed(alertmanager, query)).rejects.toThrow(why);
    await expect(previewed(alertmanager, query)).rejects.toThrow('400');
  });
});
