import { describe, expect, it } from 'vitest';
import { OnCall, onCallConfiguration } from '../testing/index.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const FIRST = '0:10 team: first notification';

/** The group is flushed at 0:10, 5:10 and so on. It is minute 14 when this resolves, so the escalation is overdue. */
async function acknowledged(instances: string, route: object = {}): Promise<OnCall> {
  const configuration = onCallConfiguration({ team: { fallback: 'lead', escalate_after: '12m' } }, route);
  const onCall = await OnCall.started({ turn, configuration });
  for (const instance of instances) await onCall.fire(instance);
  await onCall.runToMinute(1);
  await onCall.acknowledge();
  await onCall.runToMinute(14);
  return onCall;
}

async function flap(onCall: OnCall): Promise<void> {
  await onCall.resolve('a');
  await onCall.run(2_000);
  await onCall.fire('a');
  await onCall.run(2_000);
}

describe('an acknowledged alert that fires again before a flush has seen its end', () => {
  it.each(['a', 'ab'])('stays acknowledged, however often it flaps (alerts: %s)', async (instances) => {
    const onCall = await acknowledged(instances);
    await flap(onCall);
    await flap(onCall);
    await onCall.runToMinute(21);
    await flap(onCall);
    await onCall.runToMinute(70);
    expect(onCall.messages).toEqual([FIRST]);
  });

  it.each(['before', 'after'])('stays acknowledged if the replica crashes %s that', async (when) => {
    const onCall = await acknowledged('a');
    await onCall.resolve('a');
    await onCall.run(5_000);
    if (when === 'before') await onCall.crash(1_000);
    await onCall.fire('a');
    await onCall.run(5_000);
    if (when === 'after') await onCall.crash(1_000);
    await onCall.runToMinute(30);
    expect(onCall.messages).toEqual([FIRST]);
  });

  it('stays acknowledged although the flush of another group has seen the end of its last companion', async () => {
    const routes = [{ matchers: ['instance="a"'], group_interval: '10m' }];
    const onCall = await acknowledged('ab', { routes });
    await onCall.resolve('a');
    await onCall.resolve('b');
    await onCall.runToMinute(16);
    await onCall.fire('a');
    await onCall.runToMinute(40);
    expect(onCall.messages).toEqual([FIRST, FIRST, '15:10 team: all alerts resolved']);
  });
});

describe('an acknowledged alert that fires again after a flush has seen its end', () => {
  it.each([0, -16])('is new, also beside acknowledged ones (start: %d minutes)', async (minutes) => {
    const onCall = await acknowledged('ab');
    await flap(onCall);
    await onCall.resolve('a');
    await onCall.runToMinute(16);
    await onCall.fire('a', onCall.time(minutes * 60_000));
    await onCall.runToMinute(40);
    expect(onCall.messages.slice(1)).toEqual([
      '15:10 team: some alerts resolved',
      '20:10 team: new alerts added',
      '32:10 lead: escalation',
    ]);
  });

  it('is new if the end was silenced', async () => {
    const onCall = await acknowledged('a');
    await onCall.silence(2);
    await onCall.resolve('a');
    await onCall.runToMinute(17);
    await onCall.fire('a');
    await onCall.runToMinute(40);
    expect(onCall.messages.slice(1)).toEqual(['17:10 team: first notification', '29:10 lead: escalation']);
  });

  it('is new if the end could not be delivered', async () => {
    const onCall = await acknowledged('a');
    await onCall.resolve('a');
    onCall.only.answer = () => ({ status: 'failed', reason: 'authError', error: 'token revoked' });
    await onCall.runToMinute(16);
    onCall.only.answer = () => ({});
    await onCall.fire('a');
    await onCall.runToMinute(40);
    expect(onCall.messages.slice(2)).toEqual(['20:10 team: new alerts added', '32:10 lead: escalation']);
  });

  it('is new for a second group that has not seen the end', async () => {
    const routes = [
      { receiver: 'boss', continue: true },
      { matchers: ['instance="a"'], group_interval: '10m' },
    ];
    const onCall = await acknowledged('a', { routes });
    await onCall.resolve('a');
    await onCall.runToMinute(16);
    await onCall.fire('a');
    await onCall.runToMinute(40);
    expect(onCall.messages.filter((each) => !each.includes('boss'))).toEqual([
      FIRST,
      '20:10 team: new alerts added',
      '32:10 lead: escalation',
    ]);
  });
});
