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

type Sent = readonly [afterMs: number, receiver: string, reason: string, isResolved: boolean];

const sentOf = ({ only }: TestAlertmanager, since: number): readonly Sent[] =>
  only.requests.map(({ at, request: { alerts, reason, receiver } }) => [
    at - since,
    receiver?.groupName ?? '',
    reason,
    alerts[0]?.endsAt !== undefined,
  ]);

const predictedOf = ({ at, receivers }: Preview): readonly Sent[] =>
  receivers.flatMap(({ receiver, steps }) =>
    steps.flatMap((step): Sent[] =>
      step.kind === 'notification'
        ? [[Date.parse(step.at) - Date.parse(at), receiver, step.reason, step.isResolved]]
        : [],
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
  escalateAfter: fc.option(span(30, MINUTE), { nil: undefined }),
  resolveDelay: fc.option(span(30, MINUTE), { nil: undefined }),
  notifyAfterMute: fc.boolean(),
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
          // The replay deletes expired log entries at these times, too.
          settings: { maintenanceIntervalMs: 15 * MINUTE, alertsGcIntervalMs: 30 * MINUTE },
          configuration: configurationOf({
            route: {
              group_wait: `${drawn.groupWait}ms`,
              group_interval: `${drawn.groupInterval}ms`,
              repeat_interval: `${drawn.repeatInterval}ms`,
              notify_after_mute: drawn.notifyAfterMute,
              ...(drawn.resolveDelay && { resolve_delay: `${drawn.resolveDelay}ms` }),
            },
            routes: [
              {
                matchers: ['alertname="Down"'],
                ...(drawn.isMutedAtOne ? { mute_time_intervals: ['one'] } : {}),
              },
            ],
            more: {
              receivers: ['team', 'lead'].map((name) => ({
                name,
                webhook_configs: [{ url: `http://sink.test/${name}`, send_resolved: drawn.sendResolved }],
                ...(name === 'team' &&
                  drawn.escalateAfter && { fallback: 'lead', escalate_after: `${drawn.escalateAfter}ms` }),
              })),
              time_intervals: [
                { name: 'one', time_intervals: [{ times: [{ start_time: '13:00', end_time: '13:40' }] }] },
              ],
            },
          }),
        });
        await alertmanager.start();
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
        const startsAt = alertmanager.time();
        await alertmanager.post({ labels, startsAt, endsAt: alertmanager.time(resolves ?? 99 * HOUR) });
        await alertmanager.run(3 * HOUR);
        const reached =
          preview.end === 'resolved' ? Infinity : Date.parse(preview.reachedAt) - Date.parse(startsAt);
        // A flush takes a few turns of the event loop, so a notification at the very end may be missing.
        const whole = (all: readonly Sent[]): readonly string[] =>
          all
            .filter(([at]) => at < reached)
            .map(String)
            .sort();
        expect(whole(predictedOf(preview))).toEqual(whole(sentOf(alertmanager, since)));
      }),
      { numRuns: 30 },
    );
  }, 120_000);

  it('reaches 30 days with the default timers', async () => {
    const configuration = configurationOf({ route: { group_interval: '5m', repeat_interval: '4h' } });
    const alertmanager = new TestAlertmanager({ turn, wallStart: START, configuration });
    await alertmanager.start();
    expect((await previewed(alertmanager, '&for=30d')).end).toBe('until');
  }, 60_000);

  it('computes a limited number of flushes, even if group_interval is very short', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      wallStart: START,
      configuration: configurationOf({ route: { group_interval: '1ms', repeat_interval: '30d' } }),
    });
    await alertmanager.start();
    expect(await previewed(alertmanager, '&for=30d')).toMatchObject({
      end: 'limit',
      receivers: [{ steps: [{ kind: 'notification' }] }],
    });
  }, 60_000);
});
