import { expect, it } from 'vitest';
import { counted, formatAge, formatTime, listed, updateError, withLocalTimes } from './words.ts';

const MINUTE = 60_000;

it('formats ages in the unit that matters', () => {
  const ages = [-5, 59_000, 16 * MINUTE, 60 * MINUTE, 447 * MINUTE, 1807 * MINUTE, 21 * 1440 * MINUTE];
  expect(ages.map(formatAge)).toEqual(['0s', '59s', '16m', '1h', '7h 27m', '30h 7m', '21d']);
});

it('shows local times, and the date only if it was another day', () => {
  const at = (...parts: [number, number, number, number, number, number]): string =>
    new Date(...parts).toISOString();
  const now = at(2026, 11, 24, 21, 10, 0);
  expect(formatTime(at(2026, 11, 24, 9, 6, 7), now)).toBe('09:06');
  expect(formatTime(at(2026, 11, 24, 9, 6, 7), now, true)).toBe('09:06:07');
  expect(formatTime(at(2026, 11, 3, 9, 6, 7), now)).toBe('Dec 3, 09:06');
  expect(withLocalTimes(`gave up at ${at(2026, 11, 24, 9, 6, 7)}; see x`, now)).toBe(
    'gave up at 09:06:07; see x',
  );
});

it('lists names and counts', () => {
  expect(
    [[], ['a'], ['a', 'b'], ['a', 'b', 'c'], ['a', 'b', 'c', 'd']].map((names) => listed(names)),
  ).toEqual(['', 'a', 'a and b', 'a, b and c', 'a, b and 2 others']);
  expect([counted(1, 'alert'), counted(1350, 'alert')]).toEqual(['1 alert', '1,350 alerts']);
});

it('says what could not be updated, with each reason once', () => {
  const [lost, refused] = [new Error('Failed to fetch'), new Error('too many requests')];
  expect(updateError({ 'the problems': null, 'the receivers': null })).toBe('');
  expect(updateError({ 'the problems': lost, 'the receivers': null })).toBe(
    'Cannot update the problems: Failed to fetch',
  );
  expect(updateError({ 'the problems': lost, 'the receivers': lost, 'the replicas': refused })).toBe(
    'Cannot update the problems, the receivers and the replicas: Failed to fetch; too many requests',
  );
});
