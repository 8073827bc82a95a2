import { describe, expect, it } from 'vitest';
import { TestAlertmanager, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const labels = { alertname: 'Disk' };

/** One scheduler holds an alert, which the other one can evaluate. Both have sent it as firing. */
async function started(): Promise<{
  readonly alertmanager: TestAlertmanager;
  readonly evaluate: (endsInMs: number) => Promise<void>;
  readonly hold: (minutes: number, more?: object) => Promise<void>;
  readonly messages: () => readonly string[];
}> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf({ route: { repeat_interval: '4h' } }),
  });
  await alertmanager.start();
  const startsAt = alertmanager.time();
  const annotations = { source_outage_inhibits_until: alertmanager.time(15 * MINUTE) };
  const evaluate = (endsInMs: number): Promise<void> =>
    alertmanager.post({ labels, startsAt, endsAt: alertmanager.time(endsInMs) });
  const hold = async (minutes: number, more = {}): Promise<void> => {
    for (let minute = 0; minute < minutes; minute++) {
      await alertmanager.post({
        labels,
        annotations,
        startsAt,
        endsAt: alertmanager.time(4 * MINUTE),
        ...more,
      });
      await alertmanager.run(MINUTE);
    }
  };
  await evaluate(4 * MINUTE);
  await hold(3);
  const messages = (): readonly string[] =>
    alertmanager.notified.map(({ firing }) => (firing.length > 0 ? 'firing' : 'resolved'));
  return { alertmanager, evaluate, hold, messages };
}

describe('an alert that one scheduler holds because it cannot reach its data source', () => {
  it('stays resolved after another has ended it, also across garbage collections and a restart', async () => {
    const { alertmanager, evaluate, hold, messages } = await started();
    await evaluate(0);
    await hold(40);
    await alertmanager.restart(10 * SECOND);
    await hold(40);
    expect(messages()).toEqual(['firing', 'resolved']);
    await evaluate(4 * MINUTE);
    await alertmanager.run(2 * MINUTE);
    expect(messages()).toEqual(['firing', 'resolved', 'firing']);
  });

  it('is forgotten when it is no longer sent', async () => {
    const { alertmanager, evaluate, hold, messages } = await started();
    await evaluate(0);
    await hold(5);
    await alertmanager.run(40 * MINUTE);
    await hold(2);
    expect(messages()).toEqual(['firing', 'resolved', 'firing']);
  });

  it('fires again if it has started after the end', async () => {
    const { alertmanager, evaluate, hold, messages } = await started();
    await evaluate(0);
    await alertmanager.run(2 * MINUTE);
    await hold(2, { startsAt: alertmanager.time() });
    expect(messages()).toEqual(['firing', 'resolved', 'firing']);
  });

  it.each(['has timed out', 'has expired on its way'])('fires again if it %s', async (how) => {
    const { alertmanager, hold, messages } = await started();
    await alertmanager.run(6 * MINUTE);
    if (how === 'has expired on its way') await hold(1, { endsAt: alertmanager.time(-SECOND) });
    await hold(2);
    expect(messages()).toEqual(['firing', 'resolved', 'firing']);
  });
});
