import { expect, it } from 'vitest';
import { formatYaml } from './yaml-text.ts';

it('formats a word of 16 million characters without overflowing the stack', () => {
  expect(formatYaml({ title: 'x'.repeat(16_000_000) }).slice(0, 10)).toBe('title: "xx');
});
