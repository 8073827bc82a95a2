import { expect, it } from 'vitest';
import { lineDiff } from './line-diff.ts';

const shown = (before: string, after: string): string =>
  lineDiff([...before].join('\n'), [...after].join('\n'))
    .map(({ sign, text }) => sign + text)
    .join('');

it.each([
  ['abc', 'abc', ''],
  ['', 'ab', '+a+b'],
  ['aa', 'aaa', ' a a+a'],
  ['abcdefghijk', 'aXcdefghik', ' a-b+X c d… h i-j k'],
])('shows how %j becomes %j', (before, after, expected) => {
  expect(shown(before, after)).toBe(expected);
});

it('loses no change between long texts', () => {
  expect(lineDiff('a\n'.repeat(3_000), 'b\n'.repeat(3_000))).toHaveLength(6_000);
});
