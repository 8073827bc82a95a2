import { expect, it } from 'vitest';
import { checkNames, checks } from './checks.ts';

it('names only checks in unless that run earlier', () => {
  for (const [index, { unless = [] }] of Object.values(checks).entries())
    expect(checkNames.slice(0, index)).toEqual(expect.arrayContaining([...unless]));
});
