/**
 * Recorded events agree with what happened, and recording never delays a notification. The tests run complete
 * alertmanagers in virtual time, with outputs in memory that can fail or hang.
 */
import { disabledCluster } from '@tocsin/cluster-core';
import { captureLogger, captureMeter } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';
import { RecorderWorld } from '../testing/recorder-world.ts';
import { EventRecorder } from './event-recorder.ts';
import { webhookEventsWaitingMax } from './webhook-output.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const FILE = '/var/events.json';
const toFile = { file_outputs: [{ path: FILE }] };
const toHook = (more: object = {}): object => ({
  webhook_outputs: [{ url: 'http://audit.test/x', ...more }],
});

async function started(
  section: object,
  more: object = {},
): Promise<{ alertmanager: TestAlertmanager; out: RecorderWorld }> {
  const out = new RecorderWorld();
  const configuration = configurationOf({ more: { event_recorder: section, ...more } });
  const alertmanager = new TestAlertmanager({ turn, configuration, recorder: out.ports });
  await alertmanager.start();
  return { alertmanager, out };
}
const down = (
  alertmanager: TestAlertmanager,
  instance: string,
  endsAt = HOUR,
): { labels: Record<string, string>; endsAt: string } => ({
  labels: { alertname: 'Down', instance },
  endsAt: alertmanager.time(endsAt),
});
const silenceOf = (alertmanager: TestAlertmanager, more: object = {}): object => ({
  matchers: [{ name: 'instance', value: 'a|b', isRegex: true }],
  startsAt: alertmanager.time(),
  endsAt: alertmanager.time(HOUR),
  createdBy: 'me',
  comment: 'maintenance',
  annotations: { ticket: 'T-1' },
  ...more,
});

describe('recorded events of an alert', () => {
  it('cover its creation, group, notifications, resolve, and removal from the group', async () => {
    const { alertmanager, out } = await started(toFile);
    await alertmanager.post(down(alertmanager, 'a', 90 * SECOND));
    await alertmanager.run(3 * MINUTE);
    expect(out.types(FILE)).toEqual([
      'alertmanagerStartupEvent',
      'alertCreated',
      'alertGrouped',
      'notification',
      'notification',
      'alertResolved',
    ]);
  });

  it('follow the JSON mapping of protobuf: 64-bit numbers as text, enums by name, no zero values', async () => {
    const { alertmanager, out } = await started(toFile);
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(MINUTE);
    const [sent] = out.dataOf(FILE, 'notification') as { alerts: { hash: string }[] }[];
    const hash = sent?.alerts[0]?.hash ?? '';
    expect(hash).toMatch(/^\d+$/);
    expect(sent).toEqual({
      alerts: [
        {
          hash,
          details: {
            labels: {
              labels: [
                { key: 'alertname', value: 'Down' },
                { key: 'instance', value: 'a' },
              ],
            },
            annotations: {},
            startsAt: expect.stringMatching(/Z$/) as string,
            updatedAt: expect.stringMatching(/Z$/) as string,
          },
        },
      ],
      firingAlerts: [hash],
      groupInfo: {
        groupKey: '{}:{alertname="Down"}',
        groupLabels: { labels: [{ key: 'alertname', value: 'Down' }] },
        groupId: 'sha256({}:{alertname="Down"})',
        receiverName: 'team',
        groupUuid: expect.stringMatching(/^[0-9a-f]{8}-[0-9a-f]{4}-4/) as string,
      },
      repeatInterval: '3600s',
      reason: 'NOTIFY_REASON_FIRST_NOTIFICATION',
      flushId: '1',
      integration: { name: 'webhook' },
    });
    expect(out.events(FILE)[0]).toMatchObject({ instance: 'host-1' });
    expect(out.events(FILE)[0]).not.toHaveProperty('clusterPosition');
  });

  it('contain no failed notifications, and no flushes that sent nothing', async () => {
    const { alertmanager, out } = await started(toFile);
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'no',
      statusCode: 400,
    });
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(5 * MINUTE);
    expect(out.types(FILE)).not.toContain('notification');
    alertmanager.only.answer = () => ({});
    await alertmanager.run(5 * MINUTE);
    expect(out.types(FILE).filter((type) => type === 'notification')).toHaveLength(1);
  });

  it('do not increase when alerts are listed', async () => {
    const { alertmanager, out } = await started(toFile);
    await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager));
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    const before = out.types(FILE);
    await alertmanager.request('GET', '/api/v2/alerts');
    await alertmanager.request('GET', '/api/v2/alerts/groups');
    await alertmanager.run(SECOND);
    expect(out.types(FILE)).toEqual(before);
  });
});

describe('recorded events of suppressed alerts', () => {
  it('contain the silence with its matchers and annotations', async () => {
    const { alertmanager, out } = await started(toFile);
    const { body } = await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager));
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(MINUTE);
    const silence = {
      id: (body as { silenceID: string }).silenceID,
      matchers: [{ type: 'TYPE_REGEXP', name: 'instance', pattern: 'a|b', rendered: 'instance=~"a|b"' }],
      createdBy: 'me',
      comment: 'maintenance',
      annotations: { ticket: 'T-1' },
    };
    expect(out.dataOf(FILE, 'silenceCreated')).toMatchObject([{ silence }]);
    expect(out.dataOf(FILE, 'silenceMutedAlert')).toMatchObject([
      { silence, mutedAlert: { fingerprint: expect.stringMatching(/^\d+$/) as string } },
    ]);
    expect(out.types(FILE)).not.toContain('notification');
  });

  it('show the end of a silence as an update', async () => {
    const { alertmanager, out } = await started(toFile);
    const { body } = await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager));
    await alertmanager.run(SECOND);
    const end = alertmanager.time();
    await alertmanager.request('DELETE', `/api/v2/silence/${(body as { silenceID: string }).silenceID}`);
    await alertmanager.run(SECOND);
    expect(out.dataOf(FILE, 'silenceUpdated')).toMatchObject([
      { silence: { endsAt: end.replace(/\.000Z$/, 'Z') } },
    ]);
  });

  it('contain the inhibition rule and the inhibiting alert', async () => {
    const rules = [
      { name: 'site', source_matchers: ['alertname="Site"'], target_matchers: ['alertname="Down"'] },
    ];
    const { alertmanager, out } = await started(toFile, { inhibit_rules: rules });
    await alertmanager.post(
      { labels: { alertname: 'Site' }, endsAt: alertmanager.time(HOUR) },
      down(alertmanager, 'a'),
    );
    await alertmanager.run(30 * SECOND);
    expect(out.dataOf(FILE, 'inhibitionMutedAlert')).toMatchObject([
      {
        inhibitRules: [{ name: 'site', sourceMatchers: [{ rendered: 'alertname="Site"' }] }],
        inhibitingFingerprints: [expect.stringMatching(/^\d+$/)],
      },
    ]);
  });
});

describe('a failing output', () => {
  it('delays no notification, and lost events are counted', async () => {
    const { alertmanager, out } = await started({ ...toFile, ...toHook({ workers: 1 }) });
    out.full.add(FILE);
    out.answer = () => new Promise(() => undefined);
    await alertmanager.post(...Array.from({ length: 800 }, (_, index) => down(alertmanager, `i${index}`)));
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND]);
    const counted = (name: string, labels: Record<string, string>): number =>
      alertmanager.meter.value({ name }, labels);
    // One start, 800 created, 800 grouped, one notification: one event is being sent, 1024 wait.
    expect(counted('alertmanager_event_output_drops_total', { output: 'webhook:0' })).toBe(
      1602 - webhookEventsWaitingMax - 1,
    );
    expect(
      counted('alertmanager_events_recorded_total', {
        event_type: 'alert_created',
        output: `file:${FILE}`,
        result: 'failure',
      }),
    ).toBe(800);
    expect(alertmanager.logger.lines.filter(({ level }) => level === 'error')).toHaveLength(1);
  });

  it('is used again when the disk has space', async () => {
    const { alertmanager, out } = await started(toFile);
    out.full.add(FILE);
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    out.full.delete(FILE);
    await alertmanager.post(down(alertmanager, 'b'));
    await alertmanager.run(SECOND);
    expect(out.types(FILE)).toEqual(['alertCreated', 'alertGrouped']);
    expect(alertmanager.logger.lines.map(({ message }) => message)).toContain(
      'Event recorder output works again',
    );
  });
});

describe('a webhook', () => {
  it('is retried with doubled pauses as often as configured, and not after a refusal', async () => {
    const { alertmanager, out } = await started(toHook({ max_retries: 3, retry_backoff: '1s' }));
    await alertmanager.run(SECOND);
    out.posted.length = 0;
    const at: number[] = [];
    out.answer = () => {
      at.push(alertmanager.world.now);
      return Promise.resolve({ status: 'retry', error: 'unexpected status code 503' });
    };
    await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager));
    await alertmanager.run(MINUTE);
    const [first = 0] = at;
    expect(at.map((each) => each - first)).toEqual([0, SECOND, 3 * SECOND, 7 * SECOND]);
    at.length = 0;
    out.answer = () => {
      at.push(alertmanager.world.now);
      return Promise.resolve({ status: 'failed', error: 'unexpected status code 400' });
    };
    await alertmanager.request('POST', '/api/v2/silences', silenceOf(alertmanager));
    await alertmanager.run(MINUTE);
    expect(at).toHaveLength(1);
  });

  it('gets as many events as fit with batch, one on each line, after the interval or when a batch is full', async () => {
    const { alertmanager, out } = await started(
      toHook({ batch: true, batch_max_events: 4, batch_flush_interval: '5s' }),
    );
    await alertmanager.run(6 * SECOND);
    out.posted.length = 0;
    await alertmanager.post(down(alertmanager, 'a'), down(alertmanager, 'b'), down(alertmanager, 'c'));
    await alertmanager.run(SECOND);
    expect(out.posted.map(({ body }) => body.split('\n').length - 1)).toEqual([4]);
    await alertmanager.run(5 * SECOND);
    expect(out.posted.map(({ body }) => body.split('\n').length - 1)).toEqual([4, 2]);
    expect(out.posted[0]?.contentType).toBe('application/x-ndjson');
  });
});

describe('a reload', () => {
  it('loses no events: earlier ones go to the old output, later ones to the new one', async () => {
    const { alertmanager, out } = await started(toFile);
    await alertmanager.post(down(alertmanager, 'a'));
    alertmanager.configuration = configurationOf({
      more: { event_recorder: { file_outputs: [{ path: '/new' }] } },
    });
    await alertmanager.request('POST', '/-/reload');
    await alertmanager.post(down(alertmanager, 'b'));
    await alertmanager.run(SECOND);
    expect(out.types(FILE)).toEqual(['alertmanagerStartupEvent', 'alertCreated', 'alertGrouped']);
    expect(out.types('/new')).toEqual(['alertGrouped', 'alertCreated', 'alertGrouped']);
  });

  it('makes a removed output deliver its events, even if its batch is not full', async () => {
    const { alertmanager, out } = await started(toHook({ batch: true, batch_flush_interval: '1h' }));
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    expect(out.posted).toEqual([]);
    alertmanager.configuration = configurationOf();
    await alertmanager.request('POST', '/-/reload');
    await alertmanager.run(SECOND);
    expect(out.posted.map(({ body }) => body.split('\n').length - 1)).toEqual([3]);
  });

  it('reopens a file that is still configured, and stops recording without a section', async () => {
    const { alertmanager, out } = await started(toFile);
    await alertmanager.request('POST', '/-/reload');
    expect(out.renewals).toBe(1);
    alertmanager.configuration = configurationOf();
    await alertmanager.request('POST', '/-/reload');
    const before = out.files.get(FILE);
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    expect(out.files.get(FILE)).toBe(before);
  });

  it('refuses Kafka and invalid webhooks, and changes nothing', async () => {
    const { alertmanager, out } = await started(toFile);
    for (const section of [
      { kafka_outputs: [{ brokers: ['k:9092'], topic: 't' }] },
      { webhook_outputs: [{ url: 'http://bad.test/' }] },
    ]) {
      alertmanager.configuration = configurationOf({ more: { event_recorder: section } });
      expect((await alertmanager.request('POST', '/-/reload')).status).toBe(500);
    }
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    expect(out.types(FILE)).toContain('alertCreated');
    expect(alertmanager.meter.value({ name: 'alertmanager_config_last_reload_successful' })).toBe(0);
  });
});

describe('shutdown', () => {
  it('is the last recorded event, after all others were delivered', async () => {
    const { alertmanager, out } = await started({ ...toFile, ...toHook() });
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.settled(alertmanager.service.stop());
    expect(out.types(FILE).at(-1)).toBe('alertmanagerShutdownEvent');
    expect(out.posted).toHaveLength(4);
  });

  it('completes even if a webhook hangs', async () => {
    const { alertmanager, out } = await started(toHook());
    out.answer = () => new Promise(() => undefined);
    await alertmanager.post(down(alertmanager, 'a'));
    const before = alertmanager.world.now;
    await alertmanager.settled(alertmanager.service.stop());
    expect(alertmanager.world.now - before).toBeLessThanOrEqual(6 * SECOND);
  });
});

it('records thousands of events from a single turn', async () => {
  const { alertmanager, out } = await started(toFile);
  await alertmanager.post(...Array.from({ length: 6_000 }, (_, index) => down(alertmanager, `i${index}`)));
  await alertmanager.run(SECOND);
  expect(out.types(FILE)).toHaveLength(1 + 2 * 6_000);
});

it('drops and counts events above the limit of the queue without delaying anything', () => {
  const out = new RecorderWorld();
  const meter = captureMeter();
  const pending: (() => void)[] = [];
  const recorder = new EventRecorder({
    ports: out.ports,
    meter,
    logger: captureLogger(),
    clock: { wall: () => 0, mono: () => 0 },
    timers: { after: (_, run) => (pending.push(run), () => undefined) },
    cluster: disabledCluster(),
    queuedMax: 2,
  });
  recorder.apply({ file_outputs: [{ path: FILE }] });
  for (let count = 0; count < 5; count++) recorder.record('alertCreated', () => ({ count }));
  expect(meter.value({ name: 'alertmanager_events_dropped_total' }, { event_type: 'alert_created' })).toBe(3);
  expect(recorder.waiting).toBe(2);
  for (const run of pending.splice(0)) run();
  recorder.record('alertCreated', () => ({}));
  expect(recorder.waiting).toBe(3);
});
