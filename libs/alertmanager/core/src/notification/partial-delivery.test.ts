import { expect, it } from 'vitest';
import { isCorrectionDue, progressOf, type PartialMessage } from './partial-delivery.ts';

const message = (id: string, firing: string, resolved = '', reached = ['ann']): PartialMessage => ({
  id,
  firing: [...firing],
  resolved: [...resolved],
  reached,
  startedAt: 1,
  round: 0,
  at: 10,
});
const first = message('first', 'a');

it.each([
  ['the same message', [first], first, 0, ['ann']],
  [
    'the same message after that of a replica with more alerts',
    [message('more', 'ab'), first],
    first,
    0,
    ['ann'],
  ],
  ['the same message after its end', [message('end', '', 'a'), first], first, 0, []],
  ['a changed message', [first], message('more', 'ab'), 0, []],
  ['a later episode', [first], { ...first, startedAt: 2 }, 0, []],
  ['a reminder', [first], first, 11, []],
])('knows which targets need not get %s', (_, earlier, current, remindBefore, reached) => {
  expect(progressOf(earlier, current, { now: 20, remindBefore }).reached).toEqual(reached);
});

it('asks for a correction until every target of the outdated message has one', () => {
  const end = message('end', '', 'a', ['bob']);
  expect(isCorrectionDue([end, first], end)).toBe(true);
  expect(isCorrectionDue([{ ...end, reached: ['ann'] }, first], end)).toBe(false);
});
