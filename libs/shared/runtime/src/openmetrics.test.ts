import type { Grant } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { withMetrics } from './metrics-page.ts';
import { openMetricsOf, prefersOpenMetrics } from './openmetrics.ts';
import { prometheusMeter } from './prometheus-meter.ts';

const PROMETHEUS_3 =
  'application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,application/openmetrics-text;version=0.0.1;q=0.5,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2';

const specs = {
  sent: { name: 'sent_total', help: 'Sent "x".', type: 'counter', labels: ['to'] },
  odd: { name: 'odd', help: 'A counter with a wrong name.', type: 'counter', labels: [] },
  members: { name: 'members', help: 'Members.', type: 'gauge', labels: [] },
  size: { name: 'size', help: 'Size.', type: 'histogram', labels: ['le_not'], buckets: [0.5, 5] },
} as const;

function page(): (
  accept?: string,
  method?: string,
) => Promise<{ type: string; body: string; status: number }> {
  const meter = prometheusMeter({ hasProcessMetrics: false });
  meter.declare(specs);
  meter.add(specs.sent, 2, { to: 'a b{le="3"}\n_total' });
  meter.add(specs.odd, 1, {});
  meter.set(specs.members, 3, {});
  meter.observe(specs.size, 1, { le_not: '7' });
  const handler = withMetrics(() => ({ status: 404, headers: {}, body: '' }), meter);
  return async (accept, method = 'GET') => {
    const headers = accept === undefined ? {} : { accept };
    const answer = await handler({ method, path: '/metrics', query: [], headers, body: new Uint8Array(0) });
    return {
      status: answer.status,
      type: answer.headers['Content-Type'] ?? '',
      body: typeof answer.body === 'string' ? answer.body : '',
    };
  };
}

describe('/metrics', () => {
  it('returns the text format by default, even after another scraper requested OpenMetrics', async () => {
    const get = page();
    await get(PROMETHEUS_3);
    for (const accept of [undefined, '*/*', 'text/plain;version=0.0.4', 'text/html']) {
      const answer = await get(accept);
      expect(answer.type).toBe('text/plain; version=0.0.4; charset=utf-8');
      expect(answer.body).toContain('# TYPE sent_total counter\nsent_total{');
      expect(answer.body).not.toContain('# EOF');
    }
  });

  it('returns OpenMetrics to a Prometheus that prefers it', async () => {
    const { type, body } = await page()(PROMETHEUS_3);
    expect(type).toBe('application/openmetrics-text; version=1.0.0; charset=utf-8');
    expect(body).toContain(
      '# HELP sent Sent \\"x\\".\n# TYPE sent counter\nsent_total{to="a b{le=\\"3\\"}\\n_total"} 2\n',
    );
    expect(body).toContain('# TYPE odd counter\nodd_total 1\n');
    expect(body).toContain('# TYPE members gauge\nmembers 3\n');
    expect(body).toContain('size_bucket{le="0.5",le_not="7"} 0\nsize_bucket{le="5.0",le_not="7"} 1\n');
    expect(body).toContain('size_bucket{le="+Inf",le_not="7"} 1\n');
    expect(body.endsWith('\n# EOF\n')).toBe(true);
    expect(body).not.toContain('\n\n');
  });

  it('counts its requests, including the current one', async () => {
    const get = page();
    expect((await get()).body).toContain('promhttp_metric_handler_requests_total{code="200"} 0\n');
    const { body } = await get();
    expect(body).toContain('promhttp_metric_handler_requests_total{code="200"} 1\n');
    expect(body).toContain('\npromhttp_metric_handler_requests_in_flight 1\n');
  });

  it.each<[Grant['tenants'], Grant['tenants'], number | string]>([
    ['all', ['shop'], 'permission'],
    ['all', [''], 'permission'],
    ['all', 'all', 200],
    [['bank'], ['shop'], 'permission'],
    [['bank'], ['bank'], 200],
  ])('about the tenants %j answers a sender of %j with %s', async (served, tenants, expected) => {
    const meter = prometheusMeter({ hasProcessMetrics: false });
    const handler = withMetrics(() => ({ status: 404, headers: {}, body: '' }), meter, served);
    const identity = annWith({ ...grantOf('sender'), tenants });
    const answer = handler({
      method: 'GET',
      path: '/metrics',
      query: [],
      headers: {},
      body: new Uint8Array(0),
      identity,
    });
    expect(
      await Promise.resolve(answer).then(
        ({ status }) => status,
        ({ code }: { code: string }) => code,
      ),
    ).toBe(expected);
  });

  it('only supports GET', async () => {
    const get = page();
    for (const method of ['POST', 'HEAD', 'DELETE']) {
      const { status, body } = await get(undefined, method);
      expect([status, body]).toEqual([405, 'Method Not Allowed\n']);
    }
  });
});

describe('prefersOpenMetrics', () => {
  it.each([
    ['application/openmetrics-text', true],
    ['application/openmetrics-text; version=1.0.0, text/plain;q=0.5', true],
    ['text/plain, application/openmetrics-text;q=0.5', false],
    ['application/openmetrics-text;version=2.0.0', false],
    ['application/openmetrics-text;q=0', false],
    ['application/openmetrics-text;q=x', false],
    [PROMETHEUS_3, true],
    [';;;,,,=', false],
  ])('%j: OpenMetrics %s', (accept, isOpen) => {
    expect(prefersOpenMetrics(accept)).toBe(isOpen);
  });
});

describe('openMetricsOf', () => {
  it('returns only the end marker if there are no metrics', () =>
    expect(openMetricsOf('\n')).toBe('\n# EOF\n'));
});
