import { describe, expect, it } from 'vitest';
import { configurationOf } from '../../testing/configuration.ts';
import { HOUR, MINUTE, TestAlertmanager } from '../../testing/test-alertmanager.ts';
import { OnCall, onCallConfiguration } from '../../testing/on-call.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('notify_after_mute', () => {
  async function remindersAfterNight(route: object): Promise<readonly unknown[]> {
    const alertmanager = new TestAlertmanager({
      turn,
      configuration: configurationOf({
        routes: [{ matchers: ['alertname="Down"'], mute_time_intervals: ['night'], ...route }],
        route: { group_interval: '7m', repeat_interval: '12h' },
        more: {
          time_intervals: [
            { name: 'night', time_intervals: [{ times: [{ start_time: '01:00', end_time: '02:00' }] }] },
          ],
        },
      }),
    });
    await alertmanager.start();
    const startedAt = Date.parse(alertmanager.time());
    await alertmanager.post({
      labels: { alertname: 'Down', instance: 'a' },
      endsAt: alertmanager.time(24 * HOUR),
    });
    await alertmanager.run(6 * HOUR);
    return alertmanager.notified.map(({ at, reason }) => [
      new Date(startedAt + at).toISOString().slice(11, 19),
      reason,
    ]);
  }

  it('notifies at the minute in which a mute interval ends, once, of what still fires', async () => {
    expect(await remindersAfterNight({ notify_after_mute: true })).toEqual([
      ['22:26:50', 'first notification'],
      ['02:00:00', 'mute interval ended'],
    ]);
  });

  it('is off by default, as in Alertmanager', async () => {
    expect(await remindersAfterNight({})).toEqual([['22:26:50', 'first notification']]);
  });
});

describe('notify_after_mute with silences and inhibitions', () => {
  const FIRST = '0:10 team: first notification';

  /** The group is flushed at 0:10, 5:10 and so on. Its `group_wait` is 10 seconds. */
  function started(isOn = true): Promise<OnCall> {
    const configuration = {
      ...onCallConfiguration({}, { notify_after_mute: isOn }),
      inhibit_rules: [{ source_matchers: ['alertname="RackDown"'], target_matchers: ['alertname="Down"'] }],
    };
    return OnCall.started({ turn, configuration });
  }
  const rackDown = (onCall: OnCall, minutes: number): Promise<void> =>
    onCall.post({ labels: { alertname: 'RackDown' }, endsAt: onCall.time(minutes * MINUTE) });
  const messagesOf = ({ messages, only }: OnCall): readonly string[] =>
    messages.filter((_, index) => only.requests[index]?.request.groupKey.includes('"Down"'));

  it.each([
    [true, '2:10'],
    [false, '5:10'],
  ])('notifies an alert that was silenced at its first flush (option: %s)', async (isOn, at) => {
    const onCall = await started(isOn);
    await onCall.silence(2.05);
    await onCall.fire('a');
    await onCall.runToMinute(20);
    expect(onCall.messages).toEqual([`${at} team: first notification`]);
  });

  it('notifies when the inhibiting alert is resolved', async () => {
    const onCall = await started();
    await rackDown(onCall, 60);
    await onCall.fire('a');
    await onCall.runToMinute(2.05);
    await rackDown(onCall, 0);
    await onCall.runToMinute(20);
    expect(messagesOf(onCall)).toEqual(['2:10 team: first notification']);
  });

  it.each(['nothing', 'a reload', 'a crash'])('reminds once of what still fires, after %s', async (what) => {
    const onCall = await started();
    await onCall.fire('a');
    await onCall.runToMinute(1);
    await onCall.silence(11.05);
    await onCall.runToMinute(11);
    if (what === 'a reload') await onCall.settled(onCall.service.reload());
    if (what === 'a crash') await onCall.crash(1_000);
    await onCall.runToMinute(30);
    expect(onCall.messages).toEqual([FIRST, '12:10 team: mute interval ended']);
  });

  it('waits until no silence and no inhibition is left, and predicts the end of a silence', async () => {
    const onCall = await started();
    await rackDown(onCall, 2);
    await onCall.silence(7.05);
    await onCall.fire('a');
    const expected = onCall.time(7 * MINUTE + 10_000).slice(0, 19);
    await onCall.runToMinute(6);
    const labels = '{alertname="Down",instance="a",severity="critical"}';
    const why = await onCall.json<{ summary: string[] }>('GET', `/api/v2/tocsin/explain?labels=${labels}`);
    expect(JSON.stringify(why)).toContain(expected);
    await onCall.runToMinute(20);
    expect(messagesOf(onCall)).toEqual(['7:10 team: first notification']);
  });

  it('does not remind of the others if the silenced alert has ended', async () => {
    const onCall = await started();
    await onCall.fire('a');
    await onCall.runToMinute(1);
    await onCall.silence(11, 'b');
    await onCall.fire('b');
    await onCall.runToMinute(6);
    await onCall.resolve('b');
    await onCall.runToMinute(30);
    expect(onCall.messages).toEqual([FIRST]);
  });
});
