/** Tests Tocsin's additions to silences on one alertmanager, in virtual time. */
import type { AlertmanagerSettings } from '@tocsin/alertmanager-core';
import type { ChangedSilences, ShownRecurringSilence, ShownSilence, SilencePage } from '@tocsin/api';
import type { AuditedChange, HttpRequest } from '@tocsin/kernel';
import { createMatcher } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { HOUR, MINUTE, TestAlertmanager, textOf, pairOf, reasonOf } from '../testing/test-alertmanager.ts';

const OWN = '/api/v2/tocsin/silences';
const USUAL = { matchers: 'alertname=DiskFull,team=db', comment: 'See OPS-12', createdBy: 'ann' };
const NIGHTLY = { from: '22:00', to: '06:00', timeZone: 'Europe/Berlin' };
let alertmanager: TestAlertmanager;

async function start(settings: Partial<AlertmanagerSettings> = {}): Promise<void> {
  alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: {
      route: { receiver: 'pager', group_by: ['alertname'], group_wait: '10s' },
      receivers: [{ name: 'pager', webhook_configs: [{ url: 'http://sink.test/' }] }],
    },
    wallStart: Date.parse('2027-01-11T12:00:00Z'),
    settings,
  });
  await alertmanager.start();
}

const post = (path: string, body: object): Promise<{ status: number; body: unknown }> =>
  alertmanager.request('POST', OWN + path, body);
const fire = (forMs: number, labels: object = {}): Promise<void> =>
  alertmanager.post({
    labels: { alertname: 'DiskFull', team: 'db', ...labels },
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(forMs),
  });
const list = async (query = 'expired=false'): Promise<readonly ShownSilence[]> =>
  ((await alertmanager.request('GET', `${OWN}?usage=true&sort=endsAt&${query}`)).body as SilencePage)
    .silences;
const shown = async (id: string): Promise<ShownSilence | undefined> => (await list(`id=${id}`))[0];
const editWithV2 = async (id: string, change: object): Promise<number> =>
  (await alertmanager.request('POST', '/api/v2/silences', { ...(await shown(id)), ...change })).status;
const recur = async (more: object = {}): Promise<ShownRecurringSilence> =>
  (await post('/recurring', { ...USUAL, schedule: NIGHTLY, ...more })).body as ShownRecurringSilence;

async function create(more: object): Promise<string> {
  const { status, body } = await post('', { ...USUAL, ...more });
  expect(status, JSON.stringify(body)).toBe(200);
  return (body as ChangedSilences).silenceIDs[0] ?? '';
}

async function stateAfter(ms: number, id: string): Promise<string | undefined> {
  await alertmanager.run(ms);
  return (await shown(id))?.status.state;
}

describe('a silence until resolved', () => {
  it('lasts beyond a day, ends five minutes after its alert, and lets the next incident through', async () => {
    await start();
    await fire(26 * HOUR);
    const id = await create({ untilResolved: true });
    await editWithV2(id, { comment: 'edited with amtool' });
    await alertmanager.restart(13 * HOUR);
    await alertmanager.run(MINUTE);
    await alertmanager.crash(12 * HOUR);
    expect(await stateAfter(HOUR + 3 * MINUTE, id)).toBe('active');
    expect(((await shown(id))?.endsAt ?? '') <= alertmanager.time(24 * HOUR)).toBe(true);
    expect(await stateAfter(2 * MINUTE, id)).toBe('expired');
    expect(alertmanager.notified).toEqual([]);
    await fire(HOUR);
    await alertmanager.run(6 * MINUTE);
    expect(alertmanager.notified).toHaveLength(1);
  });

  it('is explained without its provisional end', async () => {
    await start();
    await fire(HOUR);
    await create({ untilResolved: true });
    const { body } = await alertmanager.request('GET', '/api/v2/tocsin/explain?filter=team%3Ddb');
    expect(JSON.stringify(body)).toContain('(ann: See OPS-12) until it is resolved');
  });

  it('stays while its alert flaps for a second at a time', async () => {
    await start();
    const id = await create({ untilResolved: true });
    for (let flap = 0; flap < 4; flap++) {
      expect(await stateAfter(4 * MINUTE + 1_000, id)).toBe('active');
      await fire(1_000);
    }
  });

  it('gives senders five minutes after an outage of the alertmanager', async () => {
    await start();
    const id = await create({ untilResolved: true });
    await alertmanager.crash(HOUR);
    expect(await stateAfter(4 * MINUTE, id)).toBe('active');
    expect(await stateAfter(2 * MINUTE, id)).toBe('expired');
  });

  it('becomes an ordinary silence when somebody sets its end through API v2', async () => {
    await start();
    const id = await create({ untilResolved: true });
    await editWithV2(id, { endsAt: '2027-01-11T14:00:00Z' });
    expect(await stateAfter(HOUR, id)).toBe('active');
    await fire(5 * HOUR);
    expect(await stateAfter(HOUR + MINUTE, id)).toBe('expired');
  });
});

it('ends a silence early when nothing has matched for the given time, and says when it last hid an alert', async () => {
  await start();
  await fire(HOUR + MINUTE);
  const id = await create({ duration: '7d', endAfterQuiet: '1h' });
  expect(await shown(id)).toMatchObject({ hides: 1, endAfterQuiet: '1h' });
  expect(await stateAfter(2 * HOUR, id)).toBe('active');
  expect((await shown(id))?.lastHidAt).toMatch(/^2027-01-11T13:0/);
  expect(await stateAfter(2 * MINUTE, id)).toBe('expired');
});

describe('a recurring silence', () => {
  it('hides alerts during its window and plans the next one', async () => {
    await start();
    const { id } = await recur();
    await alertmanager.crash(16 * HOUR);
    await fire(2 * HOUR);
    await alertmanager.run(59 * MINUTE);
    expect(alertmanager.notified).toEqual([]);
    await alertmanager.run(7 * MINUTE);
    expect(alertmanager.notified).toHaveLength(1);
    expect(await list()).toMatchObject([{ recurringID: id, startsAt: '2027-01-12T21:00:00.000Z' }]);
    await alertmanager.request('DELETE', `${OWN}/recurring?id=${id}`);
    expect(await list()).toEqual([]);
  });

  it('keeps a skipped night skipped beyond the retention, a restart and an edit', async () => {
    await start({ retentionMs: MINUTE });
    const { id, upcoming } = await recur();
    await alertmanager.request('DELETE', `/api/v2/silence/${upcoming[0]?.silenceID}`);
    await alertmanager.run(HOUR);
    await alertmanager.crash(MINUTE);
    await alertmanager.run(MINUTE);
    const edited = await recur({ id, comment: 'edited' });
    expect(edited.upcoming[0]?.startsAt).toBe('2027-01-12T21:00:00.000Z');
    expect(await list()).toEqual([]);
    expect((await alertmanager.request('GET', `${OWN}/recurring`)).body).toHaveLength(1);
  });
});

it('finds silences by words in their matchers, comment and author', async () => {
  await start();
  const id = await create({ duration: '1h' });
  await create({ duration: '1h', matchers: 'team=web', comment: 'Deploy' });
  for (const words of ['team%3Ddb', 'ops-12%20ANN', id])
    expect((await list(`q=${words}`)).map((silence) => silence.id)).toEqual([id]);
  expect(await list('q=ops-12%20deploy')).toEqual([]);
});

describe('the policy', () => {
  const silencePolicy = { maxDurationMs: 4 * HOUR };

  it('refuses a long silence on every way to create one', async () => {
    await start({ silencePolicy });
    const id = await create({ duration: '4h' });
    const answers = [
      await post('', { ...USUAL, duration: '5h' }),
      await post('/extend', { ids: [id], by: '1h' }),
      await post('/recurring', { ...USUAL, schedule: NIGHTLY }),
      await alertmanager.request('POST', '/api/v2/silences', {
        ...(await shown(id)),
        id: '',
        endsAt: alertmanager.time(5 * HOUR),
      }),
    ];
    for (const { body } of answers) expect(reasonOf(body)).toContain('--silences.max-duration allows 4h');
  });

  it('ends "until resolved" at the maximum duration', async () => {
    await start({ silencePolicy });
    await fire(9 * HOUR);
    const id = await create({ untilResolved: true });
    expect(await stateAfter(4 * HOUR - MINUTE, id)).toBe('active');
    expect(await stateAfter(2 * MINUTE, id)).toBe('expired');
  });

  it('lets people shorten a silence that is older than the policy', async () => {
    const changing = { maxDurationMs: 0 };
    await start({ silencePolicy: changing });
    const id = await create({ matchers: 'a=b', duration: '30d' });
    Object.assign(changing, silencePolicy);
    expect(await editWithV2(id, { endsAt: alertmanager.time(48 * HOUR) })).toBe(200);
    expect(await editWithV2(id, { endsAt: alertmanager.time(49 * HOUR) })).toBe(400);
  });
});

it('creates, extends and expires all silences of a request or none', async () => {
  await start({ silencesMax: 3 });
  const ids = [await create({ duration: '1h' }), await create({ duration: '2h' })];
  const ends = async (): Promise<string[]> => (await list()).map(({ endsAt }) => endsAt.slice(11, 16));
  expect((await post('', { ...USUAL, matchers: ['a=1', 'a=2'], duration: '1h' })).status).toBe(400);
  expect((await post('/expire', { ids: [...ids, 'unknown'] })).status).toBe(404);
  await post('/extend', { ids, until: '2027-01-11T13:30:00Z' });
  await post('/extend', { ids: [...ids, ...ids], by: '1h' });
  expect(await ends()).toEqual(['14:30', '15:00']);
  await post('/expire', { ids: ids.slice(1) });
  expect(reasonOf((await post('/extend', { ids, by: '1h' })).body)).toContain('has ended');
  expect(reasonOf((await post('', { ...USUAL, id: ids[1], duration: '1h' })).body)).toContain('has ended');
  expect(await ends()).toEqual(['14:30']);
});

it.each([
  ['', { duration: '1h', untilResolved: true }, 'exactly one of endsAt, duration, untilResolved'],
  ['', { duration: '1h', endsAfterQuiet: '1h' }, 'found "endsAfterQuiet"'],
  ['', { duration: '1h', endAfterQuiet: '1m' }, 'endAfterQuiet: expected at least 5m, found "1m"'],
  ['', { duration: '1h', matchers: '{}' }, 'at least one matcher'],
  ['/recurring', { schedule: { ...NIGHTLY, timeZone: 'Local' } }, 'schedule.timeZone'],
  ['/recurring', { schedule: { ...NIGHTLY, weekdays: ['mon'] } }, 'schedule.weekdays'],
  ['/recurring', { schedule: { ...NIGHTLY, to: '25:00' } }, 'schedule.to'],
])('names the error in POST silences%s with %j', async (path, body, error) => {
  await start();
  expect(reasonOf((await post(path, { ...USUAL, ...body })).body)).toContain(error);
});

it('links tickets in comments', async () => {
  await start({ ticketLinks: { pattern: /OPS-(\d+)/g, url: 'https://tickets.test/{id}' } });
  expect((await shown(await create({ duration: '1h' })))?.tickets).toEqual([
    { id: 'OPS-12', url: 'https://tickets.test/12' },
  ]);
});

describe('a caller who is limited to a team', () => {
  /** `line` is like `DELETE tocsin/silences/recurring?id=x`. */
  async function ask(line: string, body?: object, more: Partial<HttpRequest> = {}): Promise<unknown> {
    const [method = '', path = '', search] = line.split(/[ ?]/);
    const answer = alertmanager.service.http({
      method,
      path: `/api/v2/${path}`,
      query: search === undefined ? [] : [pairOf(search)],
      headers: { 'content-type': 'application/json' },
      body: encodeUtf8(body === undefined ? '' : JSON.stringify(body)),
      scope: [[createMatcher('team', '=', 'web')]],
      ...more,
    });
    return JSON.parse(await alertmanager.settled(Promise.resolve(answer).then(textOf))) as unknown;
  }

  it('neither sees nor changes the silences of other teams', async () => {
    await start();
    const [id, recurring] = [await create({ duration: '1h' }), await recur()];
    for (const [line, body] of [
      ['POST tocsin/silences', { ...USUAL, duration: '1h' }],
      ['POST tocsin/silences', { ...USUAL, id, matchers: 'team=web', duration: '1h' }],
      ['POST tocsin/silences/extend', { ids: [id], by: '1h' }],
      ['POST tocsin/silences/expire', { ids: [id] }],
      ['POST tocsin/silences/recurring', { ...USUAL, schedule: NIGHTLY }],
      [`DELETE tocsin/silences/recurring?id=${recurring.id}`, undefined],
    ] as const)
      expect(await ask(line, body)).toHaveProperty(
        'detail',
        expect.stringContaining('team="web" is missing'),
      );
    expect(await ask('GET silences')).toEqual([]);
    expect(await ask('GET tocsin/silences/recurring')).toEqual([]);
  });

  it('learns what a silence would hide only within the team', async () => {
    await start();
    await fire(HOUR);
    await fire(HOUR, { team: 'web', severity: 'critical' });
    expect(await ask('GET tocsin/silences/impact?matchers=alertname=DiskFull')).toMatchObject({
      firing: 1,
      alerts: 1,
      critical: 1,
      criticalReceivers: ['pager'],
      differing: [],
    });
  });

  it('is the author of a silence, whichever name is sent', async () => {
    await start();
    const audited: AuditedChange[] = [];
    const caller = {
      identity: { name: 'nina' },
      audit: (change: AuditedChange) => void audited.push(change),
    };
    await ask(
      'POST tocsin/silences',
      { ...USUAL, matchers: 'team=web', duration: '1h' },
      caller as Partial<HttpRequest>,
    );
    expect(await list()).toMatchObject([{ createdBy: 'nina', annotations: { onBehalfOf: 'ann' } }]);
    expect(audited).toMatchObject([{ after: { matchers: '{team="web"}' } }]);
  });
});
