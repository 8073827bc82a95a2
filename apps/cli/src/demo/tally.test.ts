import { expect, it } from 'vitest';
import { DUE_MS, tally, type Message, type Period } from './tally.ts';

const about = { problem: 'Down db', receiver: 'pager' };
const message = (atMs: number, more: Partial<Message> = {}): Message => ({
  ...about,
  atMs,
  groupKey: 'g',
  id: `id-${atMs}`,
  firing: 1,
  content: 'firing',
  kind: '',
  isRefused: false,
  ...more,
});
const outcomes = (nowMs: number, messages: Message[], silences: Period[] = []): string[] =>
  tally(messages, [{ ...about, silences, changes: [{ atMs: 0, firing: 1 }] }], 0, nowMs).missing.map(
    ({ outcome }) => outcome,
  );

it('counts a missing message as waiting, then as lost, and as late if it arrives after all', () => {
  expect(outcomes(DUE_MS, [])).toEqual(['waiting']);
  expect(outcomes(DUE_MS + 1, [])).toEqual(['lost']);
  expect(outcomes(2 * DUE_MS, [message(DUE_MS + 1)])).toEqual(['late']);
  expect(outcomes(2 * DUE_MS, [message(5)])).toEqual([]);
});

it('counts a refused message as lost when the attempts stop', () => {
  const refused = [message(5, { isRefused: true })];
  expect(outcomes(DUE_MS, refused)).toEqual(['refused']);
  expect(outcomes(2 * DUE_MS, refused)).toEqual(['lost']);
});

it('expects a silenced message only after the silence', () => {
  const silences = [{ fromMs: 0, untilMs: 5 * DUE_MS }];
  expect(outcomes(4 * DUE_MS, [], silences)).toEqual([]);
  expect(outcomes(7 * DUE_MS, [], silences)).toEqual(['lost']);
});

it('finds duplicates by content and by ID, but not repeats', () => {
  const duplicates = (second: Message): number => tally([message(1), second], [], 0, 9).duplicates.length;
  expect(duplicates(message(2))).toBe(1);
  expect(duplicates(message(2, { id: 'id-1', content: 'other' }))).toBe(1);
  expect(duplicates(message(2, { kind: 'repeat' }))).toBe(0);
});
