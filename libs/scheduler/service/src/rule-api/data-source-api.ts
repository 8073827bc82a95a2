/**
 * Lets Grafana use `/prometheus` as a data source whose rules it can edit. Grafana takes a data source for Mimir if
 * its build information lists features. The rule editor sends its queries to the same address, so they are passed on
 * to the default data source, which is the one that these rules query.
 */
import { AppError, BODY_BYTES } from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';
import { requireOwnSources } from '../access/testable-sources.ts';
import { trialSourceOf } from '../sources/trial-source.ts';
import { defaultSource } from './prometheus-api.ts';
import { READING, TextAnswer, type ApiCall, type ApiRoute, type RuleApiDeps } from './route.ts';

const ROOT = '/prometheus/api/v1';
const QUERIES = {
  Query: 'query',
  QueryRange: 'query_range',
  Series: 'series',
  Labels: 'labels',
  LabelValues: 'label/{name}/values',
  Metadata: 'metadata',
};

export const dataSourceRoutes: readonly ApiRoute[] = [
  {
    ...READING,
    path: `${ROOT}/status/buildinfo`,
    id: 'getBuildInfo',
    summary: 'The version, and the features of Mimir that Tocsin has',
    answer: (_, { settings }) => ({
      status: 'success',
      data: {
        application: 'Tocsin',
        version: settings.version ?? '',
        features: { ruler_config_api: 'true' },
      },
    }),
  },
  ...Object.entries(QUERIES).flatMap(([id, path]) =>
    (['GET', 'POST'] as const).map((method): ApiRoute => ({
      method,
      path: `${ROOT}/${path}`,
      // Those who can test a rule can read the same data already.
      right: 'edit',
      scope: 'checked',
      bodyBytesMax: BODY_BYTES.form,
      isQuery: true,
      id: `${method.toLowerCase()}${id}`,
      summary: 'Is passed on to the default data source',
      status: 200,
      answer: (call, deps) => passOn(path, method, call, deps),
    })),
  ),
];

async function passOn(
  path: string,
  method: 'GET' | 'POST',
  call: ApiCall,
  deps: RuleApiDeps,
): Promise<TextAnswer> {
  const source = defaultSource(deps);
  requireOwnSources([source], call.request, deps.settings.tenant);
  const { config, query } = trialSourceOf(source, deps);
  if (query.passOn === undefined)
    throw AppError.invalid(`expected a default data source of type prometheus, found ${config.type}`);
  if (/^\.+$/.test(call.part('name'))) throw AppError.invalid('expected the name of a label, found dots');
  const { status, text } = await query.passOn(
    {
      path: `/api/v1/${path.replace('{name}', encodeURIComponent(call.part('name')))}`,
      fields: call.parameters,
      form: method === 'POST' ? bodyText(call.request) : '',
    },
    { timeoutMs: config.timeoutMs, traceparent: call.header('traceparent') },
  );
  return new TextAnswer('application/json', text, {}, status);
}
