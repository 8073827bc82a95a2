import { describe, expect, it } from 'vitest';
import { parseRulesFlag } from './rules-flag.ts';

describe('parseRulesFlag', () => {
  it.each([
    ['rules/*.yml', '', 'rules/*.yml'],
    ['main=rules/*.yml', 'main', 'rules/*.yml'],
    ['./a=b.yml', '', './a=b.yml'],
    ['main=a=b.yml', 'main', 'a=b.yml'],
    ['=x.yml', '', '=x.yml'],
  ])('reads %s', (text, dataSource, glob) => {
    expect(parseRulesFlag(text)).toEqual({ dataSource, glob });
  });
});
