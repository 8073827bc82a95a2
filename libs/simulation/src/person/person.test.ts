/** Gives the model wrong messages, so that a green simulation means something. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { judge } from './person.ts';
import type { Message, Problem, Story } from './story.ts';

const [A, B] = ['Down/a', 'Down/b'];

/** All times in this file are seconds. */
const span = (from: number, until: number) => ({ from: from * 1000, until: until * 1000 });
const problem = (instance: string, ...episodes: readonly (readonly [number, number])[]): Problem => ({
  group: 'Down',
  instance,
  sender: 'rule',
  episodes: episodes.map(([from, until]) => span(from, until)),
});

const STORY: Story = {
  lengthMs: 1_000_000,
  replicas: 1,
  timers: {
    evaluationMs: 10_000,
    resendMs: 20_000,
    validMs: 80_000,
    groupWaitMs: 5_000,
    groupIntervalMs: 60_000,
    repeatIntervalMs: 3_600_000,
    peerTimeoutMs: 5_000,
    escalateAfterMs: 100_000,
    notifiesAfterMute: false,
  },
  problems: [problem('a', [100, 900])],
  mutes: [],
  acknowledgements: [],
  restarts: [],
  partitions: [],
  sourceOutages: [],
  senderOutages: [],
  receiverOutages: [],
  resends: [],
  senderSkewMs: 0,
  reports: new Map(),
};

const chat = (second: number, said: Partial<Message>): Message => ({
  at: second * 1000,
  to: 'team',
  incident: undefined,
  group: 'Down',
  firing: [],
  resolved: [],
  isEscalation: false,
  isReplay: false,
  content: JSON.stringify(said),
  ...said,
});
const both = (second: number, said: Partial<Message>): Message[] => [
  chat(second, said),
  chat(second, { incident: 'key', ...said }),
];
const escalation = (second: number): Message => chat(second, { to: 'lead', firing: [A], isEscalation: true });

const FIRST = both(115, { firing: [A] });
const silence = (of: string, from: number, until: number) => ({
  kind: 'silence' as const,
  of,
  isExpired: false,
  ...span(from, until),
});
const partition = (from: number, until: number): Partial<Story> => ({
  partitions: [{ ...span(from, until), reachesBothSides: true }],
});
const TWO = [problem('a', [100, 900]), problem('b', [100, 300])];
const CLOSED = [...both(115, { firing: [A, B] }), ...both(355, { resolved: [B] })];
const NEW_EPISODE = {
  problems: [problem('a', [100, 210], [320, 900]), problem('b', [100, 300])],
  mutes: [silence('a', 200, 500)],
};
const ACKNOWLEDGED = [{ of: A, ...span(120, 900) }];
const damped = (...problems: Problem[]): Partial<Story> => ({
  problems,
  timers: { ...STORY.timers, resolveDelayMs: 120_000 },
});
const ENDS = problem('a', [100, 200]);
const pushed = (...seconds: number[]): Partial<Story> => ({
  problems: [{ ...problem('a', [110, 900]), sender: 'prometheus' }],
  reports: new Map([[A, seconds.map((second) => second * 1000)]]),
});

it.each<[string, string, Partial<Story>, readonly Message[]]>([
  ['accepts', 'a true escalation', {}, [...FIRST, escalation(215)]],
  ['C15', 'a false end', {}, [...FIRST, chat(500, { resolved: [A] })]],
  [
    'accepts',
    'an end after the last report has expired',
    pushed(110),
    [...FIRST, chat(200, { resolved: [A] })],
  ],
  [
    'C15',
    'an end before the last report has expired',
    pushed(110, 170),
    [...FIRST, chat(200, { resolved: [A] })],
  ],
  [
    'C15',
    'an incident that is closed while a silenced alert fires',
    { problems: TWO, mutes: [silence('a', 200, 900)] },
    CLOSED,
  ],
  [
    'accepts',
    'an incident that is closed while a silenced alert fires in a new episode',
    NEW_EPISODE,
    [...CLOSED, ...both(510, { firing: [A] })],
  ],
  ['C16', 'no message about that episode after the silence', NEW_EPISODE, CLOSED],
  ['C15', 'a false end during a partition', partition(50, 900), [...FIRST, chat(500, { resolved: [A] })]],
  [
    'accepts',
    'a closed incident whose silenced alert was added during a partition',
    { problems: TWO, mutes: [silence('a', 200, 900)], ...partition(50, 900) },
    CLOSED,
  ],
  [
    'C15',
    'a closed incident whose silenced alert was added before a partition',
    { problems: TWO, mutes: [silence('a', 200, 900)], ...partition(150, 900) },
    CLOSED,
  ],
  [
    'C15',
    'a closed incident whose unmuted alert was added during a partition',
    { problems: TWO, ...partition(50, 900) },
    CLOSED,
  ],
  ['C16', 'a late first notification during a partition', partition(50, 900), both(130, { firing: [A] })],
  [
    'accepts',
    'an escalation of an alert that was acknowledged during a partition',
    { acknowledgements: ACKNOWLEDGED, ...partition(50, 900) },
    [...FIRST, escalation(215)],
  ],
  [
    'C17',
    'an escalation of an alert that was acknowledged before a partition',
    { acknowledgements: ACKNOWLEDGED, ...partition(150, 900) },
    [...FIRST, escalation(215)],
  ],
  [
    'C17',
    'an escalation of an acknowledged alert after a partition',
    { acknowledgements: ACKNOWLEDGED, ...partition(50, 150) },
    [...FIRST, escalation(215)],
  ],
  ['C16', 'a late first notification', {}, both(130, { firing: [A] })],
  ['accepts', 'a gap between two flushes', { problems: [problem('a', [100, 300], [320, 900])] }, FIRST],
  [
    'C16',
    'a swallowed episode after an end during a silence',
    { problems: [problem('a', [100, 300], [600, 900])], mutes: [silence('a', 200, 500)] },
    FIRST,
  ],
  [
    'accepts',
    'a group interval after a silence',
    { mutes: [silence('a', 0, 120)] },
    both(175, { firing: [A] }),
  ],
  [
    'C16',
    'a group interval after a silence, with notify_after_mute',
    { mutes: [silence('a', 0, 120)], timers: { ...STORY.timers, notifiesAfterMute: true } },
    both(175, { firing: [A] }),
  ],
  [
    'C16',
    'a heartbeat during an outage',
    { problems: [], sourceOutages: [{ kind: 'refuses', ...span(100, 900) }] },
    [...both(200, { firing: ['DataSourceOutage/'] }), chat(400, { to: 'heartbeat' })],
  ],
  ['C16', 'silence about a wrong clock', { ...pushed(110, 200), senderSkewMs: -600_000 }, []],
  ['accepts', 'a delayed end', damped(ENDS), [...FIRST, ...both(355, { resolved: [A] })]],
  ['accepts', 'a damped flap', damped(problem('a', [100, 200], [310, 1000])), FIRST],
  ['C20', 'an end that is not delayed', damped(ENDS), [...FIRST, ...both(235, { resolved: [A] })]],
  ['C20', 'a delayed end that is lost', damped(ENDS), FIRST],
  [
    'C20',
    'a repeat of an alert whose end is delayed',
    damped(ENDS),
    [...FIRST, chat(295, { firing: [A] }), ...both(355, { resolved: [A] })],
  ],
  [
    'C16',
    'a swallowed episode after a delayed end',
    damped(problem('a', [100, 200], [360, 1000])),
    [...FIRST, ...both(355, { resolved: [A] })],
  ],
  [
    'C16',
    'a first notification that waits for the group of a delayed end',
    damped(ENDS, problem('b', [300, 1000])),
    [...FIRST, ...both(355, { firing: [B], resolved: [A] })],
  ],
  ['C17', 'an early escalation', {}, [...FIRST, escalation(200)]],
  [
    'C17',
    'an escalation of an acknowledged alert that has flapped',
    { problems: [problem('a', [100, 150], [152, 900])], acknowledgements: [{ of: A, ...span(120, 900) }] },
    [...FIRST, escalation(215)],
  ],
  [
    'C18',
    'a resend that opens an old incident',
    { resends: [950_000] },
    [...FIRST, ...both(951, { firing: [A], isReplay: true })],
  ],
  ['C18', 'a resend that arrives twice', { resends: [110_000] }, [...FIRST, chat(116, { firing: [A] })]],
  [
    'C18',
    'a flush that repeats a replay',
    { resends: [950_000] },
    [
      ...FIRST,
      chat(951, { resolved: [A], isReplay: true, content: 'end' }),
      chat(960, { resolved: [A], content: 'end' }),
    ],
  ],
  [
    'accepts',
    'the same message again after other news',
    { problems: TWO, resends: [110_000] },
    [...both(115, { firing: [A, B] }), chat(120, { firing: [A] }), chat(125, { firing: [A, B] })],
  ],
])('%s: %s', (verdict, _, story, messages) => {
  const claims = new Set(judge({ ...STORY, ...story }, messages).map(({ claim }) => claim));
  expect([...claims]).toEqual(verdict === 'accepts' ? [] : [verdict]);
});

it('imports no code of the product', () => {
  const imports = ['person', 'expectations', 'spans', 'story'].flatMap((name) =>
    [...readFileSync(new URL(`${name}.ts`, import.meta.url), 'utf8').matchAll(/ from '(.+)';/g)].map(
      ([, path]) => path,
    ),
  );
  expect(new Set(imports)).toEqual(
    new Set(['../checkers/checker.ts', './expectations.ts', './spans.ts', './story.ts']),
  );
});
