import type { Explanation } from '@tocsin/api';
import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { configurationOf, FakeCluster, HOUR, MINUTE, SECOND, TestAlertmanager } from '../testing/index.ts';

const slow = (instance: number): Record<string, string> => ({
  alertname: 'Slow',
  instance: `web-${instance}`,
});
const ONE = `fingerprint=${LabelSet.fromObject(slow(7)).fingerprint}`;

async function started(
  replica = 'alertmanager-1',
  cluster?: FakeCluster,
  sendResolved = true,
): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    settings: { replica },
    ...(cluster && { cluster: () => cluster }),
    configuration: configurationOf({
      sendResolved,
      more: {
        inhibit_rules: [{ source_matchers: ['alertname="Down"'], target_matchers: ['alertname="Slow"'] }],
      },
    }),
  });
  await alertmanager.start();
  return alertmanager;
}

/** 50 alerts fire for 40 minutes. In the first 20 minutes, they are inhibited. */
async function incident(): Promise<TestAlertmanager> {
  const alertmanager = await started();
  const startsAt = alertmanager.time();
  await alertmanager.post(
    { labels: { alertname: 'Down' }, startsAt, endsAt: alertmanager.time(20 * MINUTE) },
    ...Array.from({ length: 50 }, (_, index) => ({
      labels: slow(index),
      startsAt,
      endsAt: alertmanager.time(40 * MINUTE),
    })),
  );
  return alertmanager;
}

const why = async (alertmanager: TestAlertmanager, query = ONE): Promise<Explanation> =>
  (await alertmanager.request('GET', `/api/v2/tocsin/explain?${query}`)).body as Explanation;
const stepsOf = ({ story }: Explanation): readonly string[] =>
  story
    .filter(({ type }) => !/^(configuration|gate|group|attempted)/.test(type))
    .map(({ times, type }) => `${times} ${type}`);
const storedLines = ({ ledger }: TestAlertmanager): readonly string[] =>
  ledger.batches.filter(({ kind }) => kind === 'decisions').flatMap(({ lines }) => lines);

describe('stored decisions', () => {
  it('explain an alert days after its end and a crash, by fingerprint and by filter', async () => {
    const alertmanager = await incident();
    const whileInhibited = alertmanager.time(10 * MINUTE);
    await alertmanager.run(2 * HOUR);
    const before = await why(alertmanager);
    alertmanager.events.length = 0;
    await alertmanager.crash(72 * HOUR);
    const after = await why(alertmanager);
    expect(stepsOf(after)).toEqual([
      '1 alert-received',
      '1 alert-routed',
      '20 inhibited',
      '1 delivered',
      '19 deduplicated',
      '1 delivered',
    ]);
    expect(after).toMatchObject({
      summary: before.summary,
      alert: { labels: slow(7), state: 'resolved' },
      isIncomplete: false,
    });
    expect((await why(alertmanager, 'filter=instance="web-7"')).summary).toEqual(before.summary);
    expect((await why(alertmanager, `${ONE}&at=${whileInhibited}`)).summary[0]).toContain(
      'inhibited by {alertname="Down"}',
    );
  });

  it('need no line for each alert, and none for a flush that decides the same again', async () => {
    const alertmanager = await incident();
    await alertmanager.run(2 * MINUTE);
    const lines = storedLines(alertmanager);
    expect(lines.length).toBeLessThan(12);
    await alertmanager.run(15 * MINUTE);
    expect(storedLines(alertmanager)).toEqual(lines);
  });

  it.each([0.05, 0.5, 0.97])('show each step once when a share of %d has left the memory', async (share) => {
    const alertmanager = await incident();
    await alertmanager.run(30 * MINUTE);
    const whole = stepsOf(await why(alertmanager));
    alertmanager.events.splice(0, alertmanager.events.length * share);
    expect(stepsOf(await why(alertmanager))).toEqual(whole);
  });

  it('keep their counts at a restart, and wait for a store that is unreachable', async () => {
    const alertmanager = await incident();
    alertmanager.ledger.isUnreachable = true;
    await alertmanager.run(5 * MINUTE);
    alertmanager.ledger.isUnreachable = false;
    alertmanager.events.length = 0;
    await alertmanager.restart(SECOND);
    expect(stepsOf(await why(alertmanager))).toContain('5 inhibited');
  });

  it('are found in a shared store by a replica with a new name', async () => {
    const replaced = await incident();
    await replaced.run(2 * HOUR);
    const successor = await started('alertmanager-9');
    successor.skewMs = 3 * HOUR;
    await successor.run(1_000);
    successor.ledger.entries = replaced.ledger.entries.filter((entry) => 'lines' in entry);
    expect((await why(successor)).verdict).toBe('notified');
  });

  it('explain an alert whose arrival is no longer stored', async () => {
    const alertmanager = await incident();
    await alertmanager.run(HOUR + MINUTE);
    alertmanager.events.length = 0;
    await alertmanager.ledger.trim('decisions', Date.parse(alertmanager.time(-HOUR)));
    expect((await why(alertmanager)).verdict).toBe('notified');
  });

  it('are deleted after 7 days', async () => {
    const alertmanager = await incident();
    await alertmanager.run(2 * HOUR);
    alertmanager.events.length = 0;
    await alertmanager.restart(7 * 24 * HOUR);
    await alertmanager.run(HOUR + MINUTE);
    expect(await why(alertmanager)).toMatchObject({
      verdict: 'unknown',
      summary: expect.arrayContaining([expect.stringContaining('no longer stored')]),
    });
  });
});

describe('a replica that sends nothing', () => {
  /** The first replica notifies of an alert and is never heard again. The second gets the alert `lateMs` after that. */
  async function second(lateMs: number): Promise<TestAlertmanager> {
    const [one, two] = [new FakeCluster(), new FakeCluster({ position: 1 })];
    const [sender, standby] = [await started('m0', one), await started('m1', two)];
    const alert = { labels: slow(7), startsAt: sender.time(), endsAt: sender.time(40 * MINUTE) };
    await sender.post(alert);
    if (lateMs === 0) await standby.post(alert);
    await Promise.all([sender.run(11 * SECOND), standby.run(11 * SECOND)]);
    two.arrived.push(...one.sent.map((each) => ({ from: 'm0', ...each })));
    void two.barrier();
    await standby.run(lateMs);
    if (lateMs > 0) await standby.post(alert);
    await standby.run(20 * MINUTE);
    return standby;
  }

  const typesOf = (alertmanager: TestAlertmanager): readonly string[] =>
    storedLines(alertmanager).flatMap(
      (line) => /"type":"((?:notified|dedup|waited).*?)"/.exec(line)?.[1] ?? [],
    );

  it('stores one decision for the notification of a peer', async () => {
    expect(typesOf(await second(0))).toEqual(['notified-elsewhere']);
  });

  it.each([0, MINUTE])(
    'names the sender after a crash, if the alert came %d ms after the entry',
    async (lateMs) => {
      const standby = await second(lateMs);
      const at = standby.time(-MINUTE);
      standby.events.length = 0;
      await standby.crash(MINUTE);
      expect((await why(standby, `${ONE}&at=${at}`)).summary[0]).toMatch(
        /^Notified team by webhook at .* by m0/,
      );
    },
  );

  it.each([
    [true, 'notified', /; notified of its end at/],
    [false, 'not-wanted', /not sent because send_resolved is false/],
  ])('does not show the end as the notification, with send_resolved: %s', async (sends, verdict, words) => {
    const [one, two] = [new FakeCluster(), new FakeCluster({ position: 1 })];
    const both = [await started('m0', one, sends), await started('m1', two, sends)] as const;
    const [sender, standby] = both;
    const alert = { labels: slow(7), startsAt: sender.time(), endsAt: sender.time(MINUTE) };
    const expected = `Notified team by webhook at ${sender.time(10 * SECOND)} by m0; `;
    for (const each of both) await each.post(alert);
    for (const ms of [11 * SECOND, MINUTE, 5 * MINUTE]) {
      await Promise.all(both.map((each) => each.run(ms)));
      two.arrived.push(...one.sent.splice(0).map((each) => ({ from: 'm0', ...each })));
      void two.barrier();
    }
    const before = await why(standby);
    standby.events.length = 0;
    await standby.restart(HOUR);
    for (const answer of [before, await why(standby)]) {
      expect([answer.verdict, answer.summary[0]]).toEqual([verdict, expect.stringContaining(expected)]);
      expect(answer.summary[0]).toMatch(words);
      expect(answer.story.filter(({ text }) => text.includes(': notified at'))).toHaveLength(1);
    }
  });

  it('names the sender when the arrival of the alert is no longer stored', async () => {
    const standby = await second(0);
    standby.events.length = 0;
    standby.ledger.entries = standby.ledger.entries.map((entry) =>
      'lines' in entry
        ? { ...entry, lines: entry.lines.filter((line) => !line.includes('"type":"alert-')) }
        : entry,
    );
    expect((await why(standby, `${ONE}&at=${standby.time(-MINUTE)}`)).verdict).toBe('notified');
  });
});
