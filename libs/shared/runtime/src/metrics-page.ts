import {
  AppError,
  guarded,
  type Grant,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
} from '@tocsin/kernel';
import { build, buildMetrics } from './build.ts';
import { OPENMETRICS_TYPE, openMetricsOf, prefersOpenMetrics } from './openmetrics.ts';
import type { PrometheusMeter } from './prometheus-meter.ts';

export const metricsPageMetrics = {
  requests: {
    name: 'promhttp_metric_handler_requests_total',
    help: 'Scrapes answered, by status code.',
    type: 'counter',
    labels: ['code'],
    initial: [{ code: '200' }, { code: '500' }, { code: '503' }],
  },
  inFlight: {
    name: 'promhttp_metric_handler_requests_in_flight',
    help: 'Scrapes being served now.',
    type: 'gauge',
    labels: [],
  },
} as const;

/**
 * Adds `/metrics` to a handler, in Prometheus' text format, or in OpenMetrics for scrapers that prefer it.
 *
 * Metrics name tenants, receivers and rules. So the caller needs a role in each of `tenants`, whose data the process
 * has. A page without the series of other tenants would make alerts about them stop unnoticed; a failed scrape shows.
 */
export function withMetrics(
  handler: HttpHandler,
  meter: PrometheusMeter,
  tenants: Grant['tenants'] = [],
): HttpHandler {
  meter.declare({ ...metricsPageMetrics });
  meter.set(buildMetrics.info, 1, build);
  let inFlight = 0;
  const page = async (accept: string | undefined): Promise<HttpResponse> => {
    meter.set(metricsPageMetrics.inFlight, ++inFlight, {});
    let code = '500';
    try {
      const text = await meter.render();
      code = '200';
      return prefersOpenMetrics(accept)
        ? { status: 200, headers: { 'Content-Type': OPENMETRICS_TYPE }, body: openMetricsOf(text) }
        : { status: 200, headers: { 'Content-Type': meter.contentType }, body: text };
    } finally {
      meter.set(metricsPageMetrics.inFlight, --inFlight, {});
      meter.add(metricsPageMetrics.requests, 1, { code });
    }
  };
  return (request) => {
    if (request.path !== '/metrics') return handler(request);
    if (request.method === 'GET')
      return guarded({ right: 'any' }, request, (allowed) => {
        requireRoleIn(tenants, allowed);
        return page(allowed.headers['accept']);
      });
    return request.method === 'OPTIONS'
      ? { status: 200, headers: { Allow: 'GET,OPTIONS' }, body: '' }
      : NOT_ALLOWED;
  };
}

function requireRoleIn(tenants: Grant['tenants'], { identity }: HttpRequest): void {
  const own = identity?.grants?.map((grant) => grant.tenants);
  if (own === undefined || own.includes('all')) return;
  if (tenants !== 'all' && tenants.every((tenant) => own.some((list) => list.includes(tenant)))) return;
  throw new AppError(
    'permission',
    "these metrics are about other tenants; reading them needs a role with tenants: ['*']",
  );
}

const NOT_ALLOWED: HttpResponse = {
  status: 405,
  headers: {
    Allow: 'GET,OPTIONS',
    'Content-Type': 'text/plain; charset=utf-8',
    'X-Content-Type-Options': 'nosniff',
  },
  body: 'Method Not Allowed\n',
};
