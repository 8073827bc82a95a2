import { describe, expect, it } from 'vitest';
import type { GrafanaQuery, QueryModel } from '@tocsin/scheduler-evaluation';
import { queryWindow, withVariables } from './query-window.ts';

const NOON = 1_795_341_600_000;
const query = (model: QueryModel, fromMs = 600_000): GrafanaQuery => ({
  refId: 'A',
  queryType: '',
  range: { fromMs, toMs: 0 },
  dataSourceUid: 'p',
  model,
});

describe('the window of a query', () => {
  it.each([
    [{}, 600_000, 1_000],
    [{ intervalMs: 15_000 }, 600_000, 15_000],
    [{ maxDataPoints: 100 }, 600_000, 5_000],
    [{ intervalMs: 1_000, interval: '30s' }, 600_000, 30_000],
    [{ interval: '30' }, 600_000, 30_000],
    [{ interval: '$__interval' }, 600_000, 1_000],
    [{ intervalMs: 1_000 }, 30 * 86_400_000, 300_000],
  ])('with %j over %d ms has a point every %d ms', (model, fromMs, stepMs) => {
    expect(queryWindow(query(model, fromMs), NOON)).toEqual({ from: NOON - fromMs, to: NOON, stepMs });
  });

  it('rejects an invalid interval', () => {
    expect(() => queryWindow(query({ interval: 'often' }), NOON)).toThrow(
      'query A: interval: expected a duration, found "often"',
    );
  });

  it('provides the variables for the query text', () => {
    const window = { from: NOON - 600_000, to: NOON, stepMs: 60_000 };
    const text = 'a[$__interval] b[${__range}] c[$__rate_interval] $__range_ms $__interval_ms $__other $x';
    expect(withVariables(text, window, 120_000)).toBe('a[1m] b[600s] c[2m] 600000 60000 $__other $x');
  });
});
