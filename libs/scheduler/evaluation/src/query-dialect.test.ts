import { describe, expect, it } from 'vitest';
import { metricNamesIn } from './metric-names.ts';
import { dialectOf } from './query-dialect.ts';

describe('dialectOf', () => {
  it.each([
    ['LogQL', 'sum(rate({app="a"} |= "error" | json [5m])) > 1'],
    ['LogQL', 'count_over_time({app="a"} != "debug" [5m])'],
    ['LogQL', 'sum(bytes_rate({app="a"}[5m]))'],
    ['MetricsQL', 'median_over_time(latency[5m]) > 1'],
    ['MetricsQL', 'WITH (up1 = up{job="a"}) up1 == 0'],
    ['MetricsQL', 'rate(errors) default 0 > 1'],
    ['MetricsQL', 'up{a="1" or b="2"}'],
    ['MetricsQL', 'rate(errors[5i]) > 10Ki'],
    [undefined, 'sum by (default) (rate(http_requests_total{path=~"a|b"}[5m])) > 1e6'],
    [undefined, 'up{job="if"} == 0 or on (job) absent(up) # | json'],
    [undefined, 'rate(up[5m:1m] offset 1d) != 0'],
  ])('recognises %s in %s', (name, expr) => {
    expect(dialectOf(expr)?.name).toBe(name);
  });
});

// With quadratic effort, each of these would take minutes.
it.each(['[', '{', 'by(', '1.', '[1i ', '{""', '\\"'])(
  'searches an expression of many %s in one pass',
  (part) => {
    const expr = `"a" ${part.repeat(200_000)}`;
    expect([dialectOf(expr)?.name, metricNamesIn(expr).length]).toEqual([
      part === '[1i ' ? 'MetricsQL' : undefined,
      0,
    ]);
  },
);
