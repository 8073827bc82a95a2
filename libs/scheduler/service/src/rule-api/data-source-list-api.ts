/**
 * The reading calls of Grafana's API for data sources. Terraform modules use them to find the UID for a name. The
 * answers only contain what identifies a data source, so no new setting can reveal a secret.
 */
import { AppError } from '@tocsin/kernel';
import { sha256Hex } from '@tocsin/wire';
import { READING, type ApiRoute, type RuleApiDeps } from './route.ts';

interface ShownSource {
  readonly id: number;
  readonly uid: string;
  readonly name: string;
}

const shownSources = ({ ruleSet, settings }: RuleApiDeps): readonly ShownSource[] =>
  [...ruleSet().sources.values()].map(({ config: { isDefault, name, own, type, uid } }) => ({
    // It is the same on all replicas, and does not change when other data sources are added.
    id: Number.parseInt(sha256Hex(uid).slice(0, 7), 16) + 1,
    uid,
    orgId: settings.orgId,
    name,
    type,
    access: 'proxy',
    url: withoutSecrets(own['url']),
    isDefault,
    jsonData: {},
    readOnly: true,
  }));

/** Keeps scheme, host and port. All other parts of a URL can contain a password or token. */
const withoutSecrets = (url: unknown): string =>
  typeof url === 'string' ? url.replace(/^(\w+:\/\/)?(?:.*@)?([^/?#]*).*$/s, '$1$2') : '';

function find(deps: RuleApiDeps, field: keyof ShownSource, wanted: string): ShownSource {
  const sources = shownSources(deps);
  const found = sources.find((source) => String(source[field]) === wanted);
  if (found !== undefined) return found;
  const known = sources.map((source) => source[field]).join(', ') || 'none';
  throw new AppError(
    'not-found',
    `there is no data source with ${field} ${JSON.stringify(wanted)} (known: ${known})`,
  );
}

const reading = (path: string, id: string, summary: string, answer: ApiRoute['answer']): ApiRoute => ({
  ...READING,
  path: `/api/datasources${path}`,
  id,
  summary,
  answer,
});

export const dataSourceListRoutes: readonly ApiRoute[] = [
  reading('', 'getDataSources', 'All data sources, without secrets', (_, deps) => shownSources(deps)),
  reading('/name/{name}', 'getDataSourceByName', 'The data source with this name', (call, deps) =>
    find(deps, 'name', call.part('name')),
  ),
  reading('/uid/{uid}', 'getDataSourceByUid', 'The data source with this UID', (call, deps) =>
    find(deps, 'uid', call.part('uid')),
  ),
  reading('/id/{name}', 'getDataSourceId', 'The ID of the data source with this name', (call, deps) => ({
    id: find(deps, 'name', call.part('name')).id,
  })),
  reading('/{id}', 'getDataSourceById', 'The data source with this ID', (call, deps) =>
    find(deps, 'id', call.part('id')),
  ),
];
