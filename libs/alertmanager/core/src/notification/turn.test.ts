import { describe, expect, it } from 'vitest';
import { extensionMaxMs, turnOf, type EarlierReplica, type TurnQuestion } from './turn.ts';

const SECOND = 1_000;
const FLUSH = 100 * SECOND;
const there: EarlierReplica = { isAbsent: false };
const absent: EarlierReplica = { isAbsent: true };
const gaveUp = (at: number, pauseUntil = at): EarlierReplica => ({
  isAbsent: false,
  gaveUp: { at, pauseUntil },
});

const asked = (earlier: readonly EarlierReplica[], more: Partial<TurnQuestion> = {}): TurnQuestion => ({
  now: FLUSH,
  flushedAt: FLUSH,
  earlier,
  positionAtFlush: earlier.length,
  leasedSince: undefined,
  waitingSince: FLUSH,
  queuedMs: 0,
  peers: 2,
  peerTimeoutMs: 15 * SECOND,
  extensionMaxMs: 60 * SECOND,
  ...more,
});

describe('the turn of a replica', () => {
  it('comes although peers take the lease again and again', () => {
    const now = FLUSH + 130 * SECOND;
    expect(turnOf(asked([there], { now, leasedSince: now })).at).toBe(FLUSH + (15 + 2 * 60) * SECOND);
  });

  it('waits for a fresh lease after a long time in the queue of the destination', () => {
    const now = FLUSH + 110 * SECOND;
    const question = asked([there], { now, leasedSince: now, peers: 1, queuedMs: 95 * SECOND });
    expect(turnOf(question)).toEqual({ at: now + 60 * SECOND, reason: 'lease' });
  });

  it.each([
    [134, 139],
    [138, 140],
  ])('waits for a lease that begins after %i seconds, near the limit, until %i', (since, until) => {
    const now = FLUSH + since * SECOND;
    expect(turnOf(asked([there], { now, leasedSince: now })).at).toBe(FLUSH + until * SECOND);
  });

  it.each<[string, TurnQuestion, number]>([
    ['the first replica sends at once', asked([]), 0],
    ['a replica waits one peer timeout for each one before it', asked([there, there]), 30],
    ['the second replica does not help a slow first one earlier', asked([there], { isHelpNeeded: true }), 15],
    ['further replicas help it 5 seconds apart', asked([there, there, there], { isHelpNeeded: true }), 25],
    ['helping never delays a turn', asked([there, there], { isHelpNeeded: true, peerTimeoutMs: SECOND }), 2],
    ['a replica does not wait when all before it are unreachable', asked([absent, absent]), 0],
    [
      'an unreachable replica still counts while another one before this is reachable',
      asked([absent, there]),
      30,
    ],
    ['a replica that gave up in this flush is not waited for', asked([gaveUp(FLUSH)]), 0],
    [
      'a replica that gave up in an earlier flush tries again and is waited for',
      asked([gaveUp(FLUSH - 20 * SECOND)]),
      15,
    ],
    [
      'a pause that the destination asked of one replica applies to all',
      asked([gaveUp(FLUSH, FLUSH + 40 * SECOND)]),
      40,
    ],
    ['such a pause is limited', asked([gaveUp(FLUSH, FLUSH + 4000 * SECOND)]), 60],
    [
      'a replica that joined after the flush adds no delay',
      asked([there, there], { positionAtFlush: 1 }),
      15,
    ],
  ])('%s', (_, question, seconds) => {
    expect(turnOf(question).at - FLUSH).toBe(seconds * SECOND);
  });

  it('waits while another replica sends, whatever its position, but no longer than the extension', () => {
    const leasedSince = FLUSH + 2 * SECOND;
    const question = { leasedSince, now: FLUSH + 15 * SECOND };
    expect(turnOf(asked([there], question))).toEqual({ at: FLUSH + 75 * SECOND, reason: 'lease' });
    expect(turnOf(asked([], question))).toEqual({ at: leasedSince + 60 * SECOND, reason: 'lease' });
    const late = turnOf(asked([there], { leasedSince, now: FLUSH + 75 * SECOND }));
    expect(late).toEqual({ at: FLUSH + 15 * SECOND, reason: 'position' });
  });

  it('extends the wait by the group interval, at least 10 s and at most four peer timeouts', () => {
    expect(extensionMaxMs(8 * SECOND, 1.5 * SECOND)).toBe(10 * SECOND);
    expect(extensionMaxMs(30 * SECOND, 15 * SECOND)).toBe(30 * SECOND);
    expect(extensionMaxMs(300 * SECOND, 15 * SECOND)).toBe(60 * SECOND);
  });
});
