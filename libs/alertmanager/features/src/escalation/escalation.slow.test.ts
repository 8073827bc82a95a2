import type { Explanation } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { MINUTE, OnCall, onCallConfiguration } from '../testing/index.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const WHY = '/api/v2/tocsin/explain?labels={alertname="Down",instance="a",severity="critical"}';

async function firing(settings: Record<string, object> = {}, route: object = {}): Promise<OnCall> {
  const configuration = onCallConfiguration(
    { team: { fallback: 'lead', escalate_after: '12m' }, ...settings },
    route,
  );
  const onCall = await OnCall.started({ turn, configuration });
  await onCall.fire('a');
  return onCall;
}

const escalated = ({ messages }: OnCall): readonly string[] =>
  messages.filter((each) => !each.includes('team'));

function refuse(onCall: OnCall, name: string): void {
  onCall.only.answer = ({ receiver }) =>
    receiver?.groupName === name ? { status: 'failed', reason: 'authError', error: 'token revoked' } : {};
}

describe('escalate_after', () => {
  it('notifies the fallback on time, once in an episode of days, of its end, and again in the next one', async () => {
    const onCall = await firing({}, { group_interval: '30m' });
    await onCall.runToMinute(3_300);
    await onCall.resolve('a');
    await onCall.runToMinute(3_301);
    await onCall.fire('a');
    await onCall.runToMinute(3_400);
    expect(escalated(onCall)).toEqual([
      '12:10 lead: escalation',
      '3300:10 lead: all alerts resolved',
      '3313:10 lead: escalation',
    ]);
    expect(onCall.meter.value({ name: 'tocsin_escalations_total' })).toBe(2);
    expect(onCall.only.requests[1]?.request.notice).toBe(
      'Escalated: team was notified, but nobody acknowledged within 12m.',
    );
  });

  it('is neither postponed nor repeated by repeats and by alerts that replace each other', async () => {
    const onCall = await firing({}, { repeat_interval: '5m' });
    for (const [index, next] of ['b', 'c', 'd', 'e', 'f', 'g', 'h'].entries()) {
      await onCall.run(4 * MINUTE);
      await onCall.fire(next);
      await onCall.resolve('abcdefg'.charAt(index));
    }
    await onCall.resolve('h');
    await onCall.runToMinute(60);
    expect(escalated(onCall)).toEqual(['12:10 lead: escalation', '30:10 lead: all alerts resolved']);
  });

  it('sends nothing about alerts that were acknowledged until they ended', async () => {
    const onCall = await firing();
    await onCall.runToMinute(12);
    await onCall.acknowledge();
    await onCall.runToMinute(60);
    await onCall.resolve('a');
    await onCall.runToMinute(90);
    expect(escalated(onCall)).toEqual([]);
  });

  it('escalates at once when the acknowledgement expires', async () => {
    const onCall = await firing();
    await onCall.acknowledge({ duration: '33m' });
    await onCall.runToMinute(60);
    expect(escalated(onCall)).toEqual(['33:00 lead: escalation']);
  });

  it('gives people the full time for an alert that joins acknowledged ones', async () => {
    const onCall = await firing();
    await onCall.acknowledge();
    await onCall.runToMinute(29);
    await onCall.fire('b');
    await onCall.runToMinute(60);
    expect(escalated(onCall)).toEqual(['42:10 lead: escalation']);
  });

  it('counts from the first delivery, and escalates although the fallback was notified of the failure', async () => {
    const onCall = await firing();
    refuse(onCall, 'team');
    await onCall.runToMinute(19);
    refuse(onCall, 'nobody');
    await onCall.runToMinute(60);
    expect(escalated(onCall)).toEqual(['0:10 lead: first notification', '32:10 lead: escalation']);
  });

  it('waits for the end of a silence', async () => {
    const onCall = await firing();
    await onCall.runToMinute(1);
    await onCall.silence(28);
    await onCall.runToMinute(60);
    expect(escalated(onCall)).toEqual(['30:10 lead: escalation']);
  });

  it.each([
    [false, []],
    [true, ['15:10 lead: all alerts resolved']],
  ])(
    'escalates again after an episode ended in a silence (send_resolved_when_suppressed: %s)',
    async (isSent, ends) => {
      const onCall = await firing({ lead: { send_resolved_when_suppressed: isSent } });
      await onCall.runToMinute(13);
      await onCall.silence(5);
      await onCall.resolve('a');
      await onCall.runToMinute(20);
      await onCall.fire('a');
      await onCall.runToMinute(60);
      expect(escalated(onCall)).toEqual(['12:10 lead: escalation', ...ends, '32:10 lead: escalation']);
    },
  );

  it.each(['crash', 'reload'])('keeps its time after a %s', async (what) => {
    const onCall = await firing();
    for (const minute of [11, 13]) {
      await onCall.runToMinute(minute);
      await (what === 'crash' ? onCall.crash(1_000) : onCall.settled(onCall.service.reload()));
    }
    await onCall.runToMinute(60);
    expect(escalated(onCall)).toEqual(['12:10 lead: escalation']);
  });

  it('continues along a chain of receivers', async () => {
    const onCall = await firing({ lead: { fallback: 'boss', escalate_after: '20m' } });
    await onCall.runToMinute(200);
    await onCall.resolve('a');
    await onCall.runToMinute(210);
    expect(escalated(onCall)).toEqual([
      '12:10 lead: escalation',
      '32:10 boss: escalation',
      '200:10 lead: all alerts resolved',
      '200:10 boss: all alerts resolved',
    ]);
  });

  it('tries a failed escalation again, uses the next fallback meanwhile, and explains each state', async () => {
    const onCall = await firing({ lead: { fallback: 'boss' } });
    const whyAt = async (minute: number): Promise<string> => {
      await onCall.runToMinute(minute);
      return (await onCall.json<Explanation>('GET', WHY)).summary.join(' ');
    };
    refuse(onCall, 'lead');
    expect(await whyAt(0.1)).toContain('Escalates to lead 12m after team is notified');
    expect(await whyAt(1)).toMatch(/Escalates to lead at \S+, unless somebody acknowledges it/);
    expect(await whyAt(16)).toContain('is not delivered yet: token revoked');
    refuse(onCall, 'nobody');
    expect(await whyAt(40)).toContain('Escalated to lead at');
    expect(escalated(onCall)).toEqual([
      '12:10 lead: escalation',
      '12:10 boss: escalation',
      '15:10 lead: escalation',
      '20:10 lead: escalation',
    ]);
    expect(await onCall.json('GET', '/api/v2/tocsin/deadletters')).toEqual([]);
    const { summary } = await onCall.json<Explanation>('GET', `${WHY}&receiver=lead`);
    expect(summary[0]).toContain('Escalated to lead at');
    expect(JSON.stringify(await onCall.json('GET', '/api/v2/tocsin/notifications?receiver=boss'))).toContain(
      '"reason":"escalation"',
    );
  });

  it.each([
    [{ escalate_after: '5m' }, /escalate_after.*needs fallback/],
    [{ escalate_after: '0s', fallback: 'lead' }, /escalate_after.*found 0s/],
  ])('refuses %j', async (team, reason) => {
    await expect(firing({ team })).rejects.toThrow(reason);
  });
});
