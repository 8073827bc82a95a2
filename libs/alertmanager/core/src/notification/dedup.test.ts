import fc from 'fast-check';
import { entryOf, hashOf, HOUR, NOON } from '@tocsin/contracts/testing';
import { addMs, instantOf, type NotificationReason } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { decide, ruleFor, type DedupQuestion } from './dedup.ts';

const A = hashOf(1);
const B = hashOf(2);
const C = hashOf(3);

interface Row {
  readonly claim: string;
  readonly entry?: {
    readonly firing?: readonly string[];
    readonly resolved?: readonly string[];
    readonly ageMs?: number;
  };
  readonly firing?: readonly string[];
  readonly resolved?: readonly string[];
  readonly sendResolved?: boolean;
  readonly expected: NotificationReason;
}

const rows: readonly Row[] = [
  {
    claim: 'sends a firing alert that was never notified',
    firing: [A],
    expected: 'first notification',
  },
  {
    claim: 'sends nothing about alerts that resolved before anyone was notified',
    resolved: [A],
    expected: 'none',
  },
  { claim: 'sends nothing for an empty batch', expected: 'none' },
  {
    claim: 'calls it the first notification when the log contains no firing alert',
    entry: { resolved: [A] },
    firing: [A],
    expected: 'first notification',
  },
  {
    claim: 'sends when one firing alert is not in the log',
    entry: { firing: [A] },
    firing: [A, B],
    expected: 'new alerts added',
  },
  {
    claim: 'gives the new alert as the reason, not the resolved one',
    entry: { firing: [A] },
    firing: [B],
    resolved: [A],
    expected: 'new alerts added',
  },
  {
    claim: 'sends when the last firing alert has resolved',
    entry: { firing: [A] },
    resolved: [A],
    expected: 'all alerts resolved',
  },
  {
    claim: 'logs the last end without send_resolved, too, so that the log forgets the firing alerts',
    entry: { firing: [A] },
    resolved: [A],
    sendResolved: false,
    expected: 'all alerts resolved',
  },
  {
    claim: 'calls the group resolved when the firing alert has only left the batch',
    entry: { firing: [A] },
    expected: 'all alerts resolved',
  },
  {
    claim: 'sends nothing when the log says that all are resolved, even if another alert resolves later',
    entry: { resolved: [A] },
    resolved: [A, B],
    expected: 'none',
  },
  {
    claim: 'repeats nothing when no alert is firing',
    entry: { resolved: [A], ageMs: 1000 * HOUR },
    resolved: [A],
    expected: 'none',
  },
  {
    claim: 'sends when one of several alerts has resolved',
    entry: { firing: [A, B] },
    firing: [A],
    resolved: [B],
    expected: 'some alerts resolved',
  },
  {
    claim: 'sends no single end without send_resolved',
    entry: { firing: [A, B] },
    firing: [A],
    resolved: [B],
    sendResolved: false,
    expected: 'none',
  },
  {
    claim: 'sends no end when the log already lists the alert as resolved',
    entry: { firing: [A], resolved: [B, C] },
    firing: [A],
    resolved: [B],
    expected: 'none',
  },
  {
    claim: 'repeats when the entry is older than the repeat interval by a nanosecond',
    entry: { firing: [A], ageMs: 4 * HOUR + 1e-6 },
    firing: [A],
    expected: 'repeat interval elapsed',
  },
  {
    claim: 'sends nothing when the entry is exactly as old as the repeat interval',
    entry: { firing: [A], ageMs: 4 * HOUR },
    firing: [A],
    expected: 'none',
  },
  {
    claim: 'sends nothing when a peer with a faster clock has sent',
    entry: { firing: [A], ageMs: -HOUR },
    firing: [A],
    expected: 'none',
  },
  {
    claim: 'ignores an alert that left the batch without resolving',
    entry: { firing: [A, B] },
    firing: [A],
    expected: 'none',
  },
];

const questionOf = (row: Omit<Row, 'claim' | 'expected'>): DedupQuestion => ({
  entry:
    row.entry === undefined
      ? undefined
      : entryOf({
          at: addMs(instantOf(NOON), -(row.entry.ageMs ?? 0)),
          firing: row.entry.firing ?? [],
          resolved: row.entry.resolved ?? [],
        }),
  firing: new Set(row.firing),
  resolved: new Set(row.resolved),
  sendResolved: row.sendResolved ?? true,
  repeatIntervalMs: 4 * HOUR,
  nowMs: NOON,
});

describe('decide', () => {
  it.each(rows)('$claim', (row) => {
    expect(decide(questionOf(row))).toEqual({ send: row.expected !== 'none', reason: row.expected });
  });

  const ended = { entry: { firing: [A, B] }, resolved: [A] };
  const unchanged = { entry: { firing: [A] }, firing: [A] };
  const old = { entry: { firing: [A], ageMs: 5 * HOUR }, firing: [A] };
  const awaited = { peerHasMore: true, isPeerAwaited: true };

  it.each<[string, Omit<Row, 'claim' | 'expected'>, Partial<DedupQuestion>, string]>([
    ['incomplete replica', ended, { isIncomplete: true }, 'end withheld'],
    ['open incident', ended, { isIncidentOpen: true, targetLacksEnd: true }, 'end withheld'],
    ['open incident', { entry: ended.entry }, { isIncidentOpen: true, isEmpty: true }, 'end withheld'],
    ['nothing to show', { entry: ended.entry }, { isEmpty: true }, 'none'],
    ['rest is with a peer', { entry: ended.entry }, awaited, 'none'],
    ['peer sends the end', ended, awaited, 'end withheld'],
    ['all resolved', ended, { peerHasMore: true }, 'all alerts resolved'],
    ['all resolved', ended, { ...awaited, sendResolved: false }, 'all alerts resolved'],
    ['all resolved', ended, { isEscalation: true }, 'all alerts resolved'],
    ['target lacks the last end', { resolved: [A] }, { targetLacksEnd: true }, 'all alerts resolved'],
    ['escalation', unchanged, { isEscalation: true }, 'escalation'],
    ['new alert', unchanged, { hasNewEpisode: true, isAcknowledged: true }, 'new alerts added'],
    ['mute ended', old, { isAcknowledged: true, remindSince: NOON }, 'mute interval ended'],
    ['target lacks an alert', old, { isAcknowledged: true, targetLacksFiring: true }, 'new alerts added'],
    ['target lacks an end', unchanged, { targetLacksEnd: true }, 'some alerts resolved'],
    ['acknowledged', old, { isAcknowledged: true }, 'repeat acknowledged'],
    ['nothing new', old, { isOutdated: true }, 'none'],
    ['nothing new', unchanged, { targetLacksEnd: true, sendResolved: false }, 'none'],
  ])('answers by the row "%s" for %j with %j', (name, row, facts, expected) => {
    const rule = ruleFor({ ...questionOf(row), ...facts });
    const { isEndWithheld, isRepeatAcknowledged, reason } = rule.answer;
    const skipped = (isEndWithheld && 'end withheld') ?? (isRepeatAcknowledged && 'repeat acknowledged');
    expect([rule.name, skipped ?? reason]).toEqual([name, expected]);
  });

  const hashes = fc.uniqueArray(fc.integer({ min: 0, max: 12 }).map(hashOf), { maxLength: 8 });
  const batch = fc
    .record({ all: hashes, firingCount: fc.nat(8), sendResolved: fc.boolean() })
    .map((drawn) => ({
      firing: new Set(drawn.all.slice(0, drawn.firingCount)),
      resolved: new Set(drawn.all.slice(drawn.firingCount)),
      sendResolved: drawn.sendResolved,
    }));
  const logged = fc.option(
    fc.record({ firing: hashes, resolved: hashes, ageMs: fc.integer({ min: 0, max: 10 * HOUR }) }),
    { nil: undefined },
  );

  it('never sends the same batch twice within one repeat interval once it was logged', () => {
    fc.assert(
      fc.property(batch, logged, fc.integer({ min: 0, max: 4 * HOUR }), (drawn, entry, laterMs) => {
        const question = { ...drawn, repeatIntervalMs: 4 * HOUR, nowMs: NOON };
        const before = entry === undefined ? undefined : { ...entry, at: instantOf(NOON - entry.ageMs) };
        if (!decide({ ...question, entry: before }).send) return;
        const after = { at: instantOf(NOON), firing: [...drawn.firing], resolved: [...drawn.resolved] };
        expect(decide({ ...question, entry: after, nowMs: NOON + laterMs })).toEqual({
          send: false,
          reason: 'none',
        });
      }),
    );
  });

  it('always sends a firing alert that is not firing in the log', () => {
    fc.assert(
      fc.property(batch, logged, (drawn, entry) => {
        const isUnknown = [...drawn.firing].some((hash) => entry?.firing.includes(hash) !== true);
        if (!isUnknown) return;
        const at = instantOf(NOON - (entry?.ageMs ?? 0));
        const question = { ...drawn, repeatIntervalMs: 4 * HOUR, nowMs: NOON };
        expect(decide({ ...question, entry: entry === undefined ? undefined : { ...entry, at } }).send).toBe(
          true,
        );
      }),
    );
  });
});
