import type { Explanation } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { FakeCluster, MINUTE, OnCall, onCallConfiguration } from '../testing/index.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const WHY = '/api/v2/tocsin/explain?labels={alertname="Down",instance="a",severity="critical"}';
const DAMPED = { resolve_delay: '10m' };
const FIRST = '0:10 team: a/';
const ESCALATING = { team: { fallback: 'lead', escalate_after: '12m' } };
const NO_ENDS = { team: { webhook_configs: [{ url: 'http://sink.test', send_resolved: false }] } };
const INCIDENTS = { team: { send_resolved_when_suppressed: true } };

/** The group is flushed at 0:10, 5:10 and so on. Nothing has fired yet. */
const started = (receivers: Record<string, object> = {}, route: object = {}, more = {}): Promise<OnCall> =>
  OnCall.started({
    turn,
    configuration: { ...onCallConfiguration(receivers, { ...DAMPED, ...route }), ...more },
  });

/** Plays steps such as `+a@0 -a@2`, in which `a` fires at minute 0 and ends at minute 2. */
async function play(onCall: OnCall, steps: string, untilMinute: number): Promise<void> {
  for (const [, sign, instance = '', minute] of steps.matchAll(/([+-])(\w)@([\d.]+)/g)) {
    await onCall.runToMinute(Number(minute));
    await (sign === '+' ? onCall.fire(instance) : onCall.resolve(instance));
  }
  await onCall.runToMinute(untilMinute);
}

/** Lists the messages like `5:10 team: a/b`, with the firing alerts before the slash and the resolved ones after it. */
const sent = ({ messages, notified }: OnCall): readonly string[] =>
  notified.map(
    ({ firing, resolved }, index) =>
      `${messages[index]?.split(': ')[0]}: ${firing.join('')}/${resolved.join('')}`,
  );

const reload = (onCall: OnCall): Promise<unknown> => onCall.request('POST', '/-/reload');
const INTERRUPTIONS = Object.entries({
  reload,
  restart: (onCall: OnCall) => onCall.restart(1_000),
  crash: (onCall: OnCall) => onCall.crash(1_000),
});

const FIVE_FLAPS = '+a@0 -a@3 +a@8 -a@11 +a@16 -a@19 +a@24 -a@27 +a@32 -a@35';

describe('resolve_delay', () => {
  it('sends two messages for five flaps instead of ten', async () => {
    const [plain, damped] = [await started({}, { resolve_delay: undefined }), await started()];
    for (const each of [plain, damped]) await play(each, FIVE_FLAPS, 59);
    expect(sent(plain)).toHaveLength(10);
    expect(sent(damped)).toEqual([FIRST, '47:10 team: /a']);
    expect(damped.decisions('group-gone')).toHaveLength(1);
  });

  it.each<[string, string, readonly string[]]>([
    [
      'notifies of an alert that fires after its end was sent',
      '+a@0 -a@1 +a@16',
      ['15:10 team: /a', '16:10 team: a/'],
    ],
    [
      'notifies of a new alert after group_wait, without the ended one',
      '+a@0 -a@1 +b@6',
      ['6:10 team: b/', '11:10 team: b/a'],
    ],
    [
      'sends nothing for a flap after a message about another alert',
      '+a@0 -a@1 +b@6 +a@8',
      ['6:10 team: b/'],
    ],
    ['delays no end of an alert that nobody was notified of', '+a@0 +b@1 -b@2', ['5:10 team: a/b']],
    ['sends the ends of a group together', '+a@0 +b@1 -a@6 -b@12', ['5:10 team: ab/', '25:10 team: /ab']],
    [
      'does not close an incident before an alert flaps',
      '+a@0 +b@1 -a@6 -b@12 +b@21',
      ['5:10 team: ab/', '21:10 team: b/a'],
    ],
    [
      'sends an end after twice the delay if another alert keeps flapping between flushes',
      '+a@0 +b@1 -a@6 -b@7 +b@14 -b@14.1 +b@22 -b@22.1 +b@30',
      ['5:10 team: ab/', '27:10 team: /ab', '30:10 team: b/'],
    ],
  ])('%s', async (name, steps, expected) => {
    const onCall = await started(name.includes('incident') ? INCIDENTS : {});
    await play(onCall, steps, 35);
    expect(sent(onCall)).toEqual([FIRST, ...expected]);
  });

  it('sends nothing about an alert that ends within group_wait, and notifies when it fires again', async () => {
    const onCall = await started();
    await play(onCall, '+a@0 -a@0.1 +a@2', 30);
    expect(sent(onCall)).toEqual(['2:10 team: a/']);
  });

  it('damps the flaps for an integration without send_resolved', async () => {
    const onCall = await started(NO_ENDS);
    await play(onCall, `${FIVE_FLAPS} +a@48`, 59);
    expect(sent(onCall)).toEqual([FIRST, '48:10 team: a/']);
  });

  it('counts from the first end if the sender reports a later one after each check', async () => {
    const onCall = await started();
    await play(onCall, '+a@0 -a@1 -a@5 -a@9 -a@13 -a@17', 19);
    expect(sent(onCall)).toEqual([FIRST, '15:10 team: /a']);
  });

  it('delays the end of an alert that times out', async () => {
    const onCall = await started();
    await onCall.post({ labels: { alertname: 'Down', instance: 'a' } });
    await onCall.runToMinute(30);
    expect(sent(onCall)).toEqual([FIRST, '15:10 team: /a']);
  });

  it('repeats nothing, and still sends the end after the clean-up of alerts and of the log', async () => {
    const onCall = await started({}, { resolve_delay: '1h', repeat_interval: '5m' });
    await play(onCall, '+a@0 -a@1', 90);
    expect(sent(onCall)).toEqual([FIRST, '65:10 team: /a']);
  });

  it('lets the alert inhibit nothing', async () => {
    const inhibit_rules = [{ source_matchers: ['instance="a"'], target_matchers: ['instance="b"'] }];
    const onCall = await started({}, {}, { inhibit_rules });
    await play(onCall, '+a@0 +b@0 -a@1', 6);
    expect(sent(onCall)).toEqual([FIRST, '5:10 team: b/']);
  });

  it('keeps an incident open while a silenced alert flaps', async () => {
    const onCall = await started(INCIDENTS);
    await play(onCall, '+a@0', 1);
    await onCall.silence(120);
    await play(onCall, '-a@2 +a@8 -a@9', 40);
    expect(sent(onCall)).toEqual([FIRST, '23:10 team: /a']);
  });

  it.each([
    [{ alertname: 'Watchdog' }, {}],
    [{ alertname: 'Alive' }, { watchdogs: [{ matchers: ['alertname="Alive"'], for: '1h' }] }],
  ])('never delays the end of the heartbeat %j', async (labels, more) => {
    const onCall = await started({}, {}, more);
    await onCall.post({ labels, endsAt: onCall.time(MINUTE) });
    await onCall.runToMinute(6);
    expect(onCall.messages.at(-1)).toBe('5:10 team: all alerts resolved');
  });

  it('is inherited, and 0s turns it off for one of two routes', async () => {
    const onCall = await started(
      {},
      { routes: [{ continue: true }, { receiver: 'boss', resolve_delay: '0s' }] },
    );
    await play(onCall, FIVE_FLAPS, 59);
    expect(sent(onCall).filter((each) => each.includes('team'))).toEqual([FIRST, '47:10 team: /a']);
    expect(sent(onCall).filter((each) => each.includes('boss'))).toHaveLength(10);
  });

  it('is at most an hour', async () => {
    await expect(started({}, { resolve_delay: '61m' })).rejects.toThrow(
      /resolve_delay.*expected at most 1h, found 1h1m/,
    );
  });
});

describe('an alert whose end is delayed', () => {
  it('does not escalate, and keeps its time to escalation', async () => {
    const [early, late] = [await started(ESCALATING), await started(ESCALATING)];
    await play(early, '+a@0 -a@1 +a@8', 20);
    await play(late, '+a@0 -a@9 +a@14 -a@15', 40);
    expect(sent(early)).toEqual([FIRST, '12:10 lead: a/']);
    expect(sent(late)).toEqual([FIRST, '14:10 lead: a/', '29:10 team: /a', '29:10 lead: /a']);
  });

  it('saves a second escalation, whose flush would have sent a new alert ahead of group_interval', async () => {
    const undamped = { resolve_delay: undefined };
    const all = [await started(ESCALATING), await started(ESCALATING, undamped), await started({}, undamped)];
    for (const each of all) await play(each, '+a@0 -a@13 +a@16 +b@27', 32);
    const [damped, plain, withoutEscalation] = all.map((each) =>
      sent(each)
        .filter((line) => line.includes('b'))
        .toSorted(),
    );
    expect(plain).toEqual(['28:10 lead: ab/', '28:10 team: ab/']);
    expect(withoutEscalation).toEqual(['31:10 team: ab/']);
    expect(damped).toEqual(withoutEscalation);
  });

  it('leaves a new alert of its group the full time to escalation', async () => {
    const onCall = await started(ESCALATING);
    await play(onCall, '+a@0 -a@4 +b@14', 30);
    expect(sent(onCall)).toEqual([FIRST, '14:10 team: b/a', '26:10 lead: b/']);
  });

  it.each([
    ['its only route', {}],
    ['one of two routes', { routes: [{ continue: true }, { receiver: 'boss', resolve_delay: '0s' }] }],
  ])('keeps its acknowledgement until the end is sent, in %s', async (_, route) => {
    const onCall = await started(ESCALATING, { repeat_interval: '15m', ...route });
    await play(onCall, '+a@0', 1);
    await onCall.acknowledge();
    await play(onCall, `${FIVE_FLAPS.slice(5)} +a@50`, 63);
    expect(sent(onCall).filter((each) => !each.includes('boss'))).toEqual([
      FIRST,
      '47:10 team: /a',
      '50:10 team: a/',
      '62:10 lead: a/',
    ]);
  });

  it('can be acknowledged with the link in its message', async () => {
    const slack_configs = [{ api_url: 'http://sink.test', text: '{{ .AckURL }}' }];
    const onCall = await started({ team: { ...ESCALATING.team, webhook_configs: [], slack_configs } });
    await play(onCall, '+a@0 -a@1', 6);
    const path = /\/ack\/.*/.exec(onCall.only.requests[0]?.request.ackUrl ?? '')?.[0] ?? '';
    expect((await onCall.request('POST', path)).status).toBe(303);
    await play(onCall, '+a@8', 30);
    expect(sent(onCall)).toEqual([FIRST]);
  });

  it.each(['filter', 'fingerprints', 'problem'])(
    'can be acknowledged by %s until its end is sent',
    async (by) => {
      const onCall = await started(ESCALATING, { repeat_interval: '15m' });
      const why = (): Promise<Explanation> => onCall.json<Explanation>('GET', WHY);
      await play(onCall, '+a@0', 1);
      const { problems } = await onCall.json<{ problems: { key: string }[] }>(
        'GET',
        '/api/v2/tocsin/problems',
      );
      const fingerprints = [(await why()).alert.fingerprint];
      const selection = {
        fingerprints: { filter: [], fingerprints },
        problem: { problem: problems[0]?.key },
      }[by];
      await play(onCall, '-a@1', 6);
      expect((await why()).isEndDelayed).toBe(true);
      await onCall.acknowledge(selection);
      expect((await why()).acknowledgement?.createdBy).toBe('nina');
      await play(onCall, '+a@8 -a@30', 44);
      expect(sent(onCall)).toEqual([FIRST, '43:10 team: /a']);
      expect((await why()).isEndDelayed).toBeUndefined();
      await expect(onCall.acknowledge(selection)).rejects.toThrow('404 no such alert fires');
    },
  );

  it('can be acknowledged between the end of the delay and the flush that sends it', async () => {
    const onCall = await started(ESCALATING);
    await play(onCall, '+a@0 -a@1', 12);
    await onCall.acknowledge();
    await play(onCall, '+a@13', 30);
    expect(sent(onCall)).toEqual([FIRST]);
  });

  it('is explained by why and by its story', async () => {
    const onCall = await started();
    const why = (): Promise<Explanation> => onCall.json<Explanation>('GET', WHY);
    const at = (minutes: number): string => onCall.time(minutes * MINUTE - onCall.world.now);
    await play(onCall, '+a@0 -a@1', 6);
    const { story, summary, verdict } = await why();
    expect(verdict).toBe('waiting');
    expect(summary.join('\n')).toContain(
      `that message waits until ${at(11)}, in case the alert fires again (resolve_delay 10m).`,
    );
    expect(summary.at(-1)).toContain('would not send to team by webhook because of resolve_delay');
    expect(story.at(-1)?.text).toBe(
      'the message "resolved" is delayed, in case the alert fires again within 10m (resolve_delay)',
    );
    await play(onCall, '+a@8', 9);
    expect((await why()).summary.join('\n')).toContain(
      `delayed the message "resolved", and it fired again at ${at(8)}.`,
    );
  });
});

describe.each(INTERRUPTIONS)('a delayed end and a %s', (_, interrupt) => {
  it.each<[string, string, readonly string[]]>([
    ['the end is sent on time', '', ['15:10 team: /a']],
    ['a flap sends nothing', '+a@8', []],
    ['a new alert waits for group_wait', '+b@8', ['8:10 team: b/', '13:10 team: b/a']],
  ])('%s', async (_name, after, expected) => {
    const onCall = await started();
    await play(onCall, '+a@0 -a@1', 7);
    await interrupt(onCall);
    await play(onCall, after, 30);
    expect(sent(onCall)).toEqual([FIRST, ...expected]);
  });

  it('a new alert that came just before does not wait for group_interval', async () => {
    const onCall = await started();
    await play(onCall, '+a@0 -a@1 +b@6', 6.05);
    await interrupt(onCall);
    await onCall.runToMinute(6.5);
    expect(onCall.notified.map(({ firing }) => firing)).toEqual([['a'], ['b']]);
  });

  it('a flap that no flush has seen leaves the timer of the group as it is', async () => {
    const onCall = await started();
    await play(onCall, '+a@0 -a@1 +a@2', 3);
    await interrupt(onCall);
    await play(onCall, '+b@4', 9);
    expect(sent(onCall)).toEqual([FIRST, '5:10 team: ab/']);
  });

  it('a later message about another alert does not bring the alert back', async () => {
    const onCall = await started();
    await play(onCall, '+a@0 +a@0.5 -a@1 +b@6', 7);
    await interrupt(onCall);
    await play(onCall, '+c@8', 12);
    expect(sent(onCall)).toEqual([FIRST, '6:10 team: b/', '11:10 team: bc/a']);
  });

  it('a fallback gets the end', async () => {
    const onCall = await started({ team: { fallback: 'lead' } });
    onCall.only.answer = ({ receiver }) => (receiver?.groupName === 'team' ? { status: 'failed' } : {});
    await play(onCall, '+a@0 -a@1', 7);
    await interrupt(onCall);
    await onCall.runToMinute(30);
    expect(sent(onCall).filter((each) => each.includes('lead'))).toEqual(['0:10 lead: a/', '15:10 lead: /a']);
  });
});

it('sends a delayed end at the next flush after resolve_delay is removed', async () => {
  const onCall = await started();
  await play(onCall, '+a@0 -a@1', 7);
  onCall.configuration = onCallConfiguration();
  await reload(onCall);
  await onCall.runToMinute(30);
  expect(sent(onCall)).toEqual([FIRST, '10:10 team: /a']);
});

it('delays an end if a peer notifies people of the alert while this replica waits for its turn', async () => {
  const [own, other] = [new FakeCluster({ position: 1 }), new FakeCluster()];
  const configuration = onCallConfiguration({}, DAMPED);
  const onCall = await OnCall.started({ turn, configuration, cluster: () => own });
  const peer = await OnCall.started({ turn, configuration, cluster: () => other });
  await play(peer, '+a@0', 0.25);
  await play(onCall, '+a@0 -a@0.1', 0.25);
  own.arrived.push(...other.sent.slice(-1));
  await onCall.runToMinute(30);
  expect(sent(onCall)).toEqual(['10:25 team: /a']);
});

describe('a peer without resolve_delay', () => {
  /** The damping replica gets the last log entry of the peer at minute 7. */
  async function played(ofPeer: string, before: string, after: string): Promise<readonly string[]> {
    const [own, other] = [new FakeCluster(), new FakeCluster()];
    const onCall = await OnCall.started({
      turn,
      configuration: onCallConfiguration({}, DAMPED),
      cluster: () => own,
    });
    const peer = await OnCall.started({ turn, configuration: onCallConfiguration(), cluster: () => other });
    await play(peer, ofPeer, 7);
    await play(onCall, before, 7);
    own.arrived.push(...other.sent.slice(-1));
    await own.barrier();
    await play(onCall, after, 30);
    return sent(onCall);
  }

  it('sends the end at once, so the alert is notified when it fires again', async () => {
    expect(await played('+a@0 -a@1', '+a@0 -a@1', '+a@8')).toEqual([FIRST, '8:10 team: a/']);
    expect(await played('+a@0 -a@1', '+a@0 -a@1', '')).toEqual([FIRST]);
  });

  it('does not lose the end with a message that lacks the alert', async () => {
    expect(await played('+b@6.5', '+a@0 -a@1 +b@6.9', '')).toEqual([FIRST, '7:04 team: b/a']);
  });
});
