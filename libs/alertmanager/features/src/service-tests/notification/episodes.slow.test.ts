import { describe, expect, it } from 'vitest';
import { deadLettersOf } from '../../dead-letters/dead-letters.ts';
import { OnCall, onCallConfiguration } from '../../testing/on-call.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const FIRST = '0:10 team: first notification';
const INCIDENTS = { send_resolved_when_suppressed: true };
const WEEK_MS = 7 * 24 * 3_600_000;

/** The group is flushed at 0:10, 5:10 and so on, and repeated after an hour. It is minute 1 when this resolves. */
async function paged(
  instances: string,
  receivers: Record<string, object> = {},
  route: object = {},
): Promise<OnCall> {
  const configuration = {
    ...onCallConfiguration(receivers, route),
    inhibit_rules: [
      {
        source_matchers: ['alertname="RackDown"'],
        target_matchers: ['alertname="Down"'],
        equal: ['instance'],
      },
    ],
  };
  const onCall = await OnCall.started({ turn, configuration });
  for (const instance of instances) await onCall.fire(instance);
  await onCall.runToMinute(1);
  return onCall;
}

const inhibit = (onCall: OnCall, minutes: number): Promise<void> =>
  onCall.post({ labels: { alertname: 'RackDown', instance: 'a' }, endsAt: onCall.time(minutes * 60_000) });

/** Each of these suppresses the alert `a`. */
const SUPPRESSIONS = Object.entries({
  silenced: (onCall: OnCall, minutes: number) => onCall.silence(minutes, 'a'),
  inhibited: inhibit,
});

const messagesOf = ({ messages, only }: OnCall): readonly string[] =>
  messages.filter((_, index) => only.requests[index]?.request.groupKey.includes('"Down"'));

function refuse(onCall: OnCall, name: string): void {
  onCall.only.answer = ({ receiver }) =>
    receiver?.groupName === name ? { status: 'failed', reason: 'authError', error: 'token revoked' } : {};
}

describe.each(SUPPRESSIONS)('an alert that ends while it is %s', (_, suppress) => {
  it('is notified when it fires again, also after a crash', async () => {
    const onCall = await paged('a');
    await suppress(onCall, 9);
    await onCall.resolve('a');
    await onCall.runToMinute(12);
    await onCall.crash(60_000);
    await onCall.runToMinute(20);
    await onCall.fire('a');
    await onCall.runToMinute(30);
    expect(messagesOf(onCall)).toEqual([FIRST, '20:10 team: first notification']);
  });

  it.each([{}, INCIDENTS])('is notified when it joins the others again (%j)', async (team) => {
    const onCall = await paged('ab', { team });
    await suppress(onCall, 9);
    await onCall.resolve('a');
    await onCall.runToMinute(12);
    await onCall.fire('a');
    await onCall.runToMinute(30);
    expect(messagesOf(onCall)).toEqual([FIRST, '15:10 team: new alerts added']);
  });

  it('does not postpone the reminder of the others', async () => {
    const onCall = await paged('ab');
    await onCall.runToMinute(30);
    await suppress(onCall, 9);
    await onCall.resolve('a');
    await onCall.runToMinute(70);
    expect(messagesOf(onCall)).toEqual([FIRST, '65:10 team: repeat interval elapsed']);
  });

  it('is still explained as notified', async () => {
    const onCall = await paged('ab');
    await suppress(onCall, 9);
    await onCall.resolve('a');
    await onCall.runToMinute(6);
    const labels = '{alertname="Down",instance="a",severity="critical"}';
    const why = await onCall.json<{ summary: string[] }>('GET', `/api/v2/tocsin/explain?labels=${labels}`);
    expect(why.summary.join(' ')).toContain('Notified team');
  });

  it('stays in the log until its incident is closed', async () => {
    const onCall = await paged('a', { team: INCIDENTS });
    await suppress(onCall, 30);
    await onCall.resolve('a');
    refuse(onCall, 'team');
    await onCall.runToMinute(6);
    refuse(onCall, 'nobody');
    await onCall.runToMinute(30);
    expect(messagesOf(onCall).slice(2)).toEqual(['10:10 team: all alerts resolved']);
  });
});

describe('an alert whose end is not sent', () => {
  it('is notified when it fires again after a mute interval', async () => {
    const night = { times: [{ start_time: '22:30', end_time: '22:45' }] };
    const written = onCallConfiguration({}, { routes: [{ mute_time_intervals: ['night'] }] });
    const configuration = { ...written, time_intervals: [{ name: 'night', time_intervals: [night] }] };
    const onCall = await OnCall.started({ turn, configuration });
    await onCall.fire('a');
    await onCall.runToMinute(6);
    await onCall.resolve('a');
    await onCall.runToMinute(30);
    await onCall.fire('a');
    await onCall.runToMinute(40);
    expect(onCall.messages).toEqual([FIRST, '30:10 team: first notification']);
  });

  it('is notified when it fires again, without send_resolved', async () => {
    const webhook_configs = [{ url: 'http://sink/team', send_resolved: false }];
    const onCall = await paged('ab', { team: { webhook_configs } });
    await onCall.resolve('a');
    await onCall.runToMinute(12);
    await onCall.fire('a');
    await onCall.runToMinute(30);
    expect(onCall.messages).toEqual([FIRST, '15:10 team: new alerts added']);
  });

  it('reaches the fallback again when it fires again', async () => {
    const onCall = await paged('', { team: { fallback: 'lead' } });
    refuse(onCall, 'team');
    await onCall.fire('a');
    await onCall.runToMinute(2);
    await onCall.silence(8);
    await onCall.resolve('a');
    await onCall.runToMinute(20);
    await onCall.fire('a');
    await onCall.runToMinute(21);
    expect(onCall.messages.at(-1)).toBe('20:10 lead: first notification');
  });

  it('does not make a failed notification look delivered', async () => {
    const onCall = await paged('ab');
    await onCall.silence(30, 'a');
    await onCall.resolve('a');
    await onCall.post({ labels: { alertname: 'Down', instance: 'c' }, endsAt: onCall.time(WEEK_MS) });
    onCall.only.answer = () => ({ status: 'retry', reason: 'serverError', error: 'busy' });
    await onCall.runToMinute(10.5);
    const [group] = onCall.service.tenantOf('').dispatcher.groups;
    expect(deadLettersOf(onCall.service.tenantOf('')).openOf(group?.key ?? '')).toHaveLength(1);
  });
});

describe.each(SUPPRESSIONS)('an incident with an alert that is %s', (_, suppress) => {
  it('stays open when the other alert ends, and is closed with both ends', async () => {
    const onCall = await paged('ab', { team: INCIDENTS });
    await suppress(onCall, 600);
    await onCall.resolve('b');
    await onCall.runToMinute(300);
    await onCall.resolve('a');
    await onCall.runToMinute(320);
    expect(messagesOf(onCall)).toEqual([FIRST, '300:10 team: all alerts resolved']);
    expect(onCall.notified.at(-1)?.resolved).toEqual(['a', 'b']);
  });

  it('stays open although later messages did not name that alert, also after a crash', async () => {
    const onCall = await paged('ab', { team: INCIDENTS });
    await suppress(onCall, 600);
    await onCall.runToMinute(70);
    await onCall.crash(1_000);
    await onCall.resolve('b');
    await onCall.runToMinute(100);
    expect(messagesOf(onCall)).toEqual([FIRST, '65:10 team: repeat interval elapsed']);
  });

  it('gets the end of the other alert when the suppression is over', async () => {
    const onCall = await paged('ab', { team: INCIDENTS });
    await suppress(onCall, 19);
    await onCall.resolve('b');
    await onCall.runToMinute(40);
    expect(messagesOf(onCall)).toEqual([FIRST, '20:10 team: some alerts resolved']);
  });

  it('is notified when the other alert fires again', async () => {
    const onCall = await paged('ab', { team: INCIDENTS });
    await suppress(onCall, 600);
    await onCall.resolve('b');
    await onCall.runToMinute(12);
    await onCall.fire('b');
    await onCall.runToMinute(40);
    expect(messagesOf(onCall)).toEqual([FIRST, '15:10 team: new alerts added']);
  });

  it('is closed if it never contained that alert', async () => {
    const onCall = await paged('b', { team: INCIDENTS });
    await suppress(onCall, 600);
    await onCall.fire('a');
    await onCall.resolve('b');
    await onCall.runToMinute(40);
    expect(messagesOf(onCall)).toEqual([FIRST, '5:10 team: all alerts resolved']);
  });

  it('is closed if that alert fires in a new episode, which opens a new one after the suppression', async () => {
    const onCall = await paged('ab', { team: INCIDENTS });
    await suppress(onCall, 28);
    await onCall.resolve('a');
    await onCall.runToMinute(6);
    await onCall.fire('a');
    await onCall.resolve('b');
    await onCall.runToMinute(40);
    expect(messagesOf(onCall)).toEqual([
      FIRST,
      '10:10 team: all alerts resolved',
      '30:10 team: first notification',
    ]);
    expect(onCall.notified.find(({ resolved }) => resolved.includes('b'))?.resolved).toEqual(['b']);
  });

  it('stays open if that alert ends and fires again between two flushes', async () => {
    const onCall = await paged('ab', { team: INCIDENTS });
    await suppress(onCall, 600);
    await onCall.resolve('a');
    await onCall.runToMinute(2);
    await onCall.fire('a');
    await onCall.resolve('b');
    await onCall.runToMinute(40);
    expect(messagesOf(onCall)).toEqual([FIRST]);
  });

  it('stays open at the second receiver of an escalation', async () => {
    const onCall = await paged('ab', { team: { fallback: 'lead', escalate_after: '2m' }, lead: INCIDENTS });
    await onCall.runToMinute(3);
    await suppress(onCall, 600);
    await onCall.resolve('b');
    await onCall.runToMinute(300);
    await onCall.resolve('a');
    await onCall.runToMinute(320);
    expect(messagesOf(onCall).filter((each) => each.includes('lead'))).toEqual([
      '2:10 lead: escalation',
      '300:10 lead: all alerts resolved',
    ]);
  });
});
