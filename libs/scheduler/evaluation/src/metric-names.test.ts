import { describe, expect, it } from 'vitest';
import { metricNamesIn, readsSeries } from './metric-names.ts';

describe('metricNamesIn', () => {
  it.each([
    ['up == 0', ['up']],
    [
      'sum by (job, le) (rate(a:b:c{job=~"x|y", le="1"}[5m])) / on (job) group_left (team) info > bool 1e3',
      ['a:b:c', 'info'],
    ],
    ['# comment about x\nfoo offset 5m unless on () absent(bar[1h:5m] @ end()) or vector(1)', ['foo', 'bar']],
    ['{__name__=~"a.*"} or time() > 1.5 or -inf', []],
    ['rate(a) default 0 if b', ['a', 'b']],
    ["# don't page\nup{path=~'a|b'} == 0", ['up']],
  ])('finds the metrics of %s', (expr, names) => {
    expect(metricNamesIn(expr)).toEqual(names);
  });
});

describe('readsSeries', () => {
  it.each([
    ['vector(1)', false],
    ['1 # like up{job="x"}', false],
    ['label_replace(vector(time()), "a", "{b}", "", "") > bool 0', false],
    ['absent(up) or vector(1)', true],
    ['count({job="x"})', true],
    ['SELECT 1', true],
  ])('of %s is %s', (expr, expected) => {
    expect(readsSeries(expr)).toBe(expected);
  });
});
