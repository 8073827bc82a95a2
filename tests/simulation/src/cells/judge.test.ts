/** The judge of cells finds each kind of mistake, and excuses only what a failure of the tenant's own cell explains. */
import { expect, it } from 'vitest';
import { History, type Failure, type Message, type Trouble } from './history.ts';
import { judgeCells } from './judge.ts';

const NAME = 'Disk/one';
const S = 1_000;

const message = (seconds: number, status: 'firing' | 'resolved', more: Partial<Message> = {}): Message => ({
  at: seconds * S,
  tenant: 't1',
  to: 'team',
  cell: 'a',
  group: 'Disk',
  firing: [],
  resolved: [],
  [status]: [NAME],
  ...more,
});
const [FIRING, RESOLVED] = [message(20, 'firing'), message(320, 'resolved')];
const RIGHT = [FIRING, RESOLVED];
const TWICE = [FIRING, message(80, 'firing'), RESOLVED];
const ESCALATED = [FIRING, message(170, 'firing', { to: 'lead' }), RESOLVED];

const down = (seconds: number, tenant = 't1'): Failure[] => [
  {
    kind: 'down',
    cell: 'a',
    tenants: [tenant],
    from: seconds * S,
    servedAt: (seconds + 40) * S,
    until: Infinity,
  },
];

/** The alert fires from second 10 to second 300. */
function judged(messages: Message[], trouble: Partial<Trouble> = {}, more: Partial<History> = {}): string {
  const history: History = Object.assign(new History(), {
    troubles: [
      {
        tenant: 't1',
        group: 'Disk',
        name: NAME,
        isAloneInGroup: true,
        escalates: false,
        from: 10 * S,
        until: 300 * S,
        firingAt: [10 * S, 130 * S, 250 * S],
        resolvedAt: [300 * S, 370 * S],
        ...trouble,
      },
    ],
    changes: [{ at: 0, beganAt: 0, tenant: 't1', cell: 'a', epoch: 1 }],
    messages,
    ...more,
  });
  return judgeCells(history, 600 * S)
    .violations.map(({ what }) => what)
    .join('\n');
}

const listed = (seconds: number, names: string[]): Partial<History> => ({
  listings: [{ at: seconds * S, answeredAt: seconds * S, tenant: 't1', names }],
});
/** The cell returns at second 20, and loses the tenant. */
const takenAt = (seconds: number): Partial<History> => ({
  failures: down(0).map((each) => ({ ...each, until: 20 * S })),
  changes: [
    { at: 0, beganAt: 0, tenant: 't1', cell: 'a', epoch: 1 },
    { at: seconds * S, beganAt: seconds * S, tenant: 't1', cell: 'b', epoch: 2 },
  ],
});
const FROM_BOTH = [FIRING, ...TWICE.slice(1).map((each) => ({ ...each, cell: 'b' }))];
/** The cell dies a second after a repeat, and the silenced alert is then missing from a list. */
const unlistedAfter = (seconds: number): string =>
  judged(
    [],
    { silencedAt: 5 * S, firingAt: [10 * S, seconds * S] },
    { ...listed(seconds + 30, []), failures: down(seconds + 1) },
  );
const refusals = [{ at: 100 * S, tenant: 't1', what: '503' }];

it.each([
  ['was not notified', judged([])],
  ['was not notified', judged([message(140, 'firing'), RESOLVED])],
  ['was not resolved', judged([FIRING])],
  ['was not escalated', judged(RIGHT, { escalates: true })],
  ['again', judged(TWICE)],
  ['again', judged(TWICE, {}, { failures: down(25) })],
  ['again', judged(TWICE, {}, { failures: down(21, 't2') })],
  ['again', judged(FROM_BOTH, {}, takenAt(22))],
  ['a false "resolved"', judged([FIRING, message(250, 'resolved')], {}, { failures: down(200) })],
  ['silenced', judged(RIGHT, { silencedAt: 5 * S })],
  ['acknowledged', judged(ESCALATED, { acknowledgedAt: 60 * S })],
  ['whose end was accepted', judged([...RIGHT, message(400, 'firing')])],
  ['but the owner is a', judged([{ ...FIRING, cell: 'b' }, RESOLVED])],
  ['is not listed', judged(RIGHT, {}, listed(100, []))],
  ['is not listed', unlistedAfter(70)],
  ['although it has ended', judged(RIGHT, {}, listed(310, [NAME]))],
  ['a request failed', judged(RIGHT, {}, { refusals, failures: down(50) })],
])('finds mistake %#: %s', (what, found) => expect(found).toContain(what));

it.each([
  ['an alert that is notified, escalated and resolved', judged(ESCALATED, { escalates: true })],
  ['a duplicate of what was sent in the last second', judged(TWICE, {}, { failures: down(21) })],
  ['a duplicate of what a returning cell sent in its last second', judged(FROM_BOTH, {}, takenAt(21))],
  [
    'a delay until the repeat after a failover',
    judged([message(140, 'firing'), RESOLVED], {}, { failures: down(15) }),
  ],
  ['a silenced alert that expires because its last repeat is lost', unlistedAfter(130)],
  ['a request that fails during a failover', judged(RIGHT, {}, { refusals, failures: down(70) })],
])('accepts %s', (_, found) => expect(found).toBe(''));
