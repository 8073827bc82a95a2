/**
 * Redirects the addresses of Grafana's pages, to which its templates link. The browser goes on from `silences/…`, because
 * Alertmanager's links have the same form behind a hash, which no server sees (`alertmanager-links.ts` in `libs/console`).
 *
 * Every target begins with a path of this table or with the configured address of Grafana, so no request can choose another site.
 */
import type { HttpRequest, HttpResponse } from '@tocsin/kernel';
import { formatMatcher, type MatchType } from '@tocsin/model';
import { queryOf, rootFrom, type Pair } from '../links.ts';
import { all } from '../query-values.ts';
import { NEVER_KEPT } from '../plain-answers.ts';

type Target = readonly [path: string, query: readonly Pair[]];

/** Returns undefined if the path is none of these. `hasRules` tells whether the console has pages for rules. */
export function redirectOf(request: HttpRequest, hasRules: boolean): HttpResponse | undefined {
  const [path, query = []] = grafanaPage(request, hasRules) ?? [];
  if (path === undefined || (request.method !== 'GET' && request.method !== 'HEAD')) return undefined;
  const location = rootFrom(request.path) + path + queryOf(query);
  return { status: 302, headers: { Location: location, ...NEVER_KEPT }, body: '' };
}

/**
 * Templates from Grafana append the path of a dashboard or of Explore to `.ExternalURL`, which is our address here.
 * Returns undefined for other paths, and if the address of Grafana is unknown.
 */
export function redirectToGrafana(
  { method, path, query }: HttpRequest,
  grafanaUrl = '',
): HttpResponse | undefined {
  if (grafanaUrl === '' || method !== 'GET' || !/^\/(?:d\/[\w-]+(?:\/[\w-]*)?|explore)$/.test(path))
    return undefined;
  return { status: 302, headers: { Location: grafanaUrl + path + queryOf(query), ...NEVER_KEPT }, body: '' };
}

function grafanaPage(request: HttpRequest, hasRules: boolean): Target | undefined {
  const tenant = request.query.filter(([name]) => name === 'tenant');
  const [, page = request.path, id = ''] =
    /^(\/alerting\/\w+)\/([\w-]+)\/(?:edit|view)$/.exec(request.path) ?? [];
  if (page === '/alerting/list' || page === '/alerting/groups') return ['', tenant];
  if (page === '/alerting/silences') return ['silences', tenant];
  if (page === '/alerting/silence/new') {
    const comment = request.query.filter(([name]) => name === 'comment');
    return ['silences/new', [...all(request, 'matcher').map(filterOf), ...comment, ...tenant]];
  }
  if (id === '') return undefined;
  if (page === '/alerting/silence') return [`silences/${id}`, tenant];
  if (page !== '/alerting/grafana') return undefined;
  // Somebody who follows the link of a rule wants to see its alerts even if they are suppressed.
  return hasRules
    ? [`rules/${id}`, tenant]
    : ['', [filterOf(`__alert_rule_uid__=${id}`), ['suppressed', 'true'], ...tenant]];
}

/** Grafana does not quote values: `matcher=host=web 1`. */
function filterOf(written: string): Pair {
  const [, name = written, operator = '=', value = ''] = /^(.*?)(=~|!~|!=|=)(.*)$/s.exec(written) ?? [];
  return ['filter', formatMatcher(name, operator as MatchType, value)];
}
