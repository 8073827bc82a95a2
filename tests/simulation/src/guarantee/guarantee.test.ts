/** Gives the checks wrong messages, so that a green simulation means something. All times here are seconds. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { judge } from '../person/person.ts';
import type { Message } from '../person/story.ts';
import type { Replica, Span, Story, Subject, Timers } from './story.ts';

const span = (from: number, until: number): Span => ({ from: from * 1000, until: until * 1000 });

const TIMERS: Timers = {
  groupWaitMs: 5_000,
  groupIntervalMs: 60_000,
  repeatIntervalMs: 3_600_000,
  peerTimeoutMs: 15_000,
  escalateAfterMs: 100_000,
};

const rule = (name: string, episodes: readonly Span[], more: Partial<Subject> = {}): Subject => ({
  name,
  group: 'Down',
  channels: [{ name: 'team', sendsResolved: true, hasDigest: false }],
  timers: TIMERS,
  episodes: episodes.map((each) => ({ ...each, statedAt: each.until, timesOutAt: Infinity })),
  reports: undefined,
  detectionMs: 10_000,
  blind: [],
  isHeartbeat: false,
  mutes: [],
  inhibitedBy: undefined,
  acknowledgements: [],
  ...more,
});
const a = (more: Partial<Subject> = {}): Subject => rule('a', [span(200, 2000)], more);
const muted = (from: number, until: number) => ({ mutes: [{ isExpired: false, ...span(from, until) }] });

/** Prometheus sends it once, so it times out at 440. */
const sentOnce = (name: string, isHeartbeat = false): Subject => ({
  ...rule(name, [], { isHeartbeat, detectionMs: 0 }),
  episodes: [{ ...span(200, 440), statedAt: Infinity, timesOutAt: 440_000 }],
  reports: [{ at: 200_000, isFiring: true, to: ['am-0', 'am-1'] }],
});

const replica = (position: number, more: Partial<Replica> = {}): Replica => ({
  name: `am-${position}`,
  position,
  isForeign: false,
  pauses: [],
  stops: [],
  hangs: [],
  flushes: [],
  ...more,
});
const first = (more: Partial<Replica>) => ({
  replicas: [replica(0, more), replica(1, { flushes: [{ at: 210_000, alerts: ['a'] }] })],
});
const killed = (from: number) => first({ stops: [{ ...span(from, 900), isKilled: true, losesDisk: false }] });
const paused = (from: number, until: number) => ({
  replicas: [replica(0, { pauses: [{ ...span(from, until), isOnlyWorker: false }] })],
});
const cut = (from: number, until: number) => ({
  replicas: [replica(0), replica(1)],
  cuts: [{ ...span(from, until), left: ['am-0'], right: ['am-1'] }],
});
const damped = (...subjects: Subject[]) => ({ subjects, timers: { ...TIMERS, resolveDelayMs: 120_000 } });

const said = (second: number, more: Partial<Message>): Message => ({
  at: second * 1000,
  answeredAt: second * 1000,
  by: 'am-0',
  via: more.by ?? 'am-0',
  to: 'team',
  channel: 'team',
  group: 'Down',
  firing: [],
  resolved: [],
  isResent: false,
  content: JSON.stringify(more.firing),
  ...more,
});
const firing = (second: number, by = 'am-0'): Message => said(second, { by, firing: ['a'] });
const resolved = (second: number): Message => said(second, { resolved: ['a'] });
const escalation = (second: number): Message =>
  said(second, { channel: 'lead', firing: ['a'], isEscalation: true });

const FIRST = firing(215);
const ENDS = rule('a', [span(200, 300)]);
const B_ENDS = rule('b', [span(200, 400)]);
const CLOSED = [
  said(215, { incident: 'key', firing: ['a', 'b'] }),
  said(455, { incident: 'key', resolved: ['b'] }),
];
const REMINDED = { timers: { ...TIMERS, repeatIntervalMs: 500_000 } };
const ACKNOWLEDGED = { acknowledgements: [span(220, 2000)] };
const BEAT = { ...sentOnce('beat', true), group: 'Beat', channels: [] };
const EARLY = [FIRST, resolved(400)];
const restarted = (to: readonly string[]) => ({
  subjects: [{ ...sentOnce('a'), reports: [{ at: 200_000, isFiring: true, to }] }],
  replicas: [replica(0, { stops: [{ ...span(300, 310), isKilled: false, losesDisk: false }] }), replica(1)],
  exchangesAlerts: true,
});
const RETURNED = [FIRST, firing(335)];
const cutFrom = (to: readonly string[]) => ({
  ...cut(250, 330),
  subjects: [{ ...sentOnce('a'), reports: [{ at: 200_000, isFiring: true, to }] }],
  exchangesAlerts: true,
  lengthMs: 400_000,
});

type Case = readonly [
  string,
  string,
  Partial<Story> & { readonly resends?: readonly number[] },
  readonly Message[],
];

it.each<Case>([
  ['accepts', 'one message in time', {}, [FIRST]],
  ['line 2', 'a first message that is late', {}, [firing(230)]],
  ['line 2', 'a late message during a partition', cut(50, 900), [firing(300)]],
  [
    'line 2',
    'an episode that is swallowed after a silenced end',
    { subjects: [rule('a', [span(200, 300), span(700, 2000)], muted(250, 600))] },
    [FIRST],
  ],
  [
    'accepts',
    'a gap between two flushes',
    { subjects: [rule('a', [span(200, 300), span(320, 2000)])] },
    [FIRST],
  ],
  ['accepts', 'a group interval after a silence', { subjects: [a(muted(0, 400))] }, [firing(455)]],
  [
    'line 2',
    'the same with notify_after_mute',
    { subjects: [a({ ...muted(0, 400), timers: { ...TIMERS, notifiesAfterMute: true } })] },
    [firing(455)],
  ],
  ['accepts', 'a message at the turn of the second replica', first({}), [firing(226, 'am-1')]],
  ['line 3', 'a message after that turn', first({}), [firing(232, 'am-1')]],
  ['accepts', 'a minute more for a peer that hangs', first({ hangs: [span(0, 900)] }), [firing(286, 'am-1')]],
  ['line 4', 'a longer wait for that peer', first({ hangs: [span(0, 900)] }), [firing(300, 'am-1')]],
  ['line 5', 'a whole turn although the first replica is dead', killed(209), [firing(225, 'am-1')]],
  ['line 6', 'no reminder', { subjects: [a(REMINDED)] }, [FIRST]],
  ['accepts', 'a reminder', { subjects: [a(REMINDED)] }, [FIRST, firing(755)]],
  [
    'accepts',
    'no reminder after an acknowledgement',
    { subjects: [a({ ...REMINDED, ...ACKNOWLEDGED })] },
    [FIRST],
  ],
  ['line 7', 'a duplicate', {}, [FIRST, firing(230)]],
  ['accepts', 'a duplicate after a kill while sending', killed(215), [FIRST, firing(218, 'am-1')]],
  ['line 8', 'a duplicate after a later kill', killed(220), [FIRST, firing(225, 'am-1')]],
  ['accepts', 'a message from each side of a partition', cut(50, 900), [FIRST, firing(216, 'am-1')]],
  ['line 8', 'two messages from one side', cut(50, 900), [FIRST, firing(216)]],
  ['accepts', 'a repeat from a replica that was cut off from the alert', cutFrom(['am-1']), RETURNED],
  ['line 8', 'the same if it had the alert', cutFrom(['am-0', 'am-1']), RETURNED],
  ['line 9', 'a false end', {}, [FIRST, resolved(500), firing(510)]],
  ['line 9', 'a false end during a partition', cut(50, 900), [FIRST, resolved(500), firing(510)]],
  ['accepts', 'an early timeout after a restart, if no peer got the repeat', restarted(['am-0']), EARLY],
  ['line 9', 'the same if all got it', restarted(['am-0', 'am-1']), EARLY],
  ['line 9', 'a lost end', { subjects: [ENDS] }, [FIRST]],
  [
    'line 9',
    '"firing" after the end',
    { subjects: [ENDS] },
    [FIRST, resolved(335), firing(400), resolved(410)],
  ],
  [
    'line 9',
    'an incident that is closed while a silenced alert fires',
    { subjects: [a(muted(300, 2000)), B_ENDS] },
    CLOSED,
  ],
  [
    'accepts',
    'the same if the alert was added during a partition',
    { subjects: [a(muted(300, 2000)), B_ENDS], ...cut(50, 900) },
    CLOSED,
  ],
  ['accepts', 'a timeout', { subjects: [sentOnce('a')] }, [firing(205), resolved(445)]],
  ['line 10', 'a timeout that never comes', { subjects: [sentOnce('a')] }, [firing(205)]],
  [
    'line 10',
    'a timeout right after a pause',
    { subjects: [sentOnce('a')], ...paused(420, 460) },
    [firing(205), resolved(460)],
  ],
  [
    'accepts',
    'a timeout minutes after a pause',
    { subjects: [sentOnce('a')], ...paused(420, 460) },
    [firing(205), resolved(650)],
  ],
  [
    'line 10',
    'the same for a heartbeat',
    { subjects: [sentOnce('a', true)], ...paused(420, 460) },
    [firing(205), resolved(650)],
  ],
  [
    'line 10',
    "a timeout while the sender's heartbeat is overdue",
    { subjects: [sentOnce('a'), BEAT] },
    [firing(205), resolved(445)],
  ],
  ['accepts', 'no timeout meanwhile', { subjects: [sentOnce('a'), BEAT] }, [firing(205)]],
  ['accepts', 'a delayed end', damped(ENDS), [FIRST, resolved(455)]],
  ['accepts', 'a damped flap', damped(rule('a', [span(200, 300), span(410, 2000)])), [FIRST]],
  ['ends are delayed', 'an end that is not delayed', damped(ENDS), [FIRST, resolved(335)]],
  ['line 9', 'a delayed end that is lost', damped(ENDS), [FIRST]],
  ['accepts', 'a true escalation', {}, [FIRST, escalation(315)]],
  ['escalations', 'an early escalation', {}, [FIRST, escalation(300)]],
  [
    'escalations',
    'an escalation after an acknowledgement',
    { subjects: [a(ACKNOWLEDGED)] },
    [FIRST, escalation(315)],
  ],
  [
    'accepts',
    'the same if that was during a partition',
    { subjects: [a(ACKNOWLEDGED)], ...cut(50, 900) },
    [FIRST, escalation(315)],
  ],
  [
    'resends',
    'a resend that arrives twice',
    { resends: [210_000] },
    [FIRST, { ...firing(216), isResent: true }],
  ],
])('%s: %s', (verdict, _, { resends = [], ...parts }, messages) => {
  const story: Story = {
    lengthMs: 1_000_000,
    timers: TIMERS,
    subjects: [a()],
    replicas: [replica(0)],
    schedulers: [{ name: 'sch-0', pauses: [], stops: [] }],
    receivers: [],
    exchangesAlerts: true,
    skewMs: 0,
    cuts: [],
    receiverOutages: [],
    slowAnswers: [],
    lostAnswers: [],
    reloads: [],
    messages: messages.filter(({ isResent }) => !isResent),
    ...parts,
  };
  const { violations } = judge({ script: { faults: [], skewsMs: [], resends }, story, messages });
  const claims = [...new Set(violations.map(({ claim }) => claim))];
  expect(claims).toEqual(verdict === 'accepts' ? [] : [expect.stringContaining(verdict)]);
});

it('imports no code of the product', () => {
  const files = readdirSync(new URL('.', import.meta.url)).filter((name) => !name.endsWith('.test.ts'));
  for (const name of [...files, '../person/person.ts'])
    expect(readFileSync(new URL(name, import.meta.url), 'utf8'), name).not.toMatch(
      /from '(@tocsin|\.\.\/world)/,
    );
});
