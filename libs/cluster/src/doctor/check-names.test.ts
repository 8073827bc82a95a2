import { expect, it } from 'vitest';
import { checkNames, checks } from './checks.ts';

it('names only existing checks in unless', () => {
  for (const { unless = [] } of Object.values(checks))
    expect(checkNames).toEqual(expect.arrayContaining([...unless]));
});
