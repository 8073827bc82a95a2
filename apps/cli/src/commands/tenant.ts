/** `tocsin tenant list`. */
import { checkedAnswer, getCells, getCluster, getMe, getOwnStatus, type CellList } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { ifNotFound, type AlertmanagerClient } from '../alertmanager-client.ts';
import { call } from '../call-endpoint.ts';
import { CommandFailure, outputOf, printJson, type Command } from '../command.ts';
import { table } from '../output/table.ts';

type Load = Readonly<Record<'alerts' | 'groups' | 'silences', number>> | undefined;

const REQUESTS_AT_ONCE = 8;

export const tenantList: Command = {
  summary: 'shows the tenants with their cells, load and pins',
  details: [
    'With cells, it needs a role in all tenants. The load of a cell is the number of its stored alerts, plus 100 for each tenant.',
  ],
  run: async (args, deps) => {
    const client = deps.client(args.text('url'));
    const show = (json: object, lines: readonly string[]): void => {
      if (outputOf(args) === 'json') printJson(deps, json);
      else for (const line of lines) deps.print(line.trimEnd());
    };
    const list = await call(client, getCells, {}).catch(ifNotFound);
    if (list === undefined) {
      const tenants = await tenantsWithoutCells(client, args.text('tenant'));
      const rows = tenants.map(({ load, name }) => [shown(name), ...countsOf(load)]);
      return show({ cells: [], tenants }, table([['Tenant', 'Alerts', 'Groups', 'Silences'], ...rows]));
    }
    show(list, [...table(tenantRows(list)), '', ...table(cellRows(list))]);
    if (!list.isCurrent)
      deps.printError('Warning: the replica cannot reach the database, so the list may be outdated');
  },
};

/** The header of `--tenant` would override the tenant of each request, so only that one is listed. */
async function tenantsWithoutCells(
  client: AlertmanagerClient,
  only: string,
): Promise<readonly { readonly name: string; readonly load: Load }[]> {
  const names = only === '' ? await tenantNames(client) : [only];
  const loadOf = async (name: string): Promise<{ name: string; load: Load }> => {
    const answer = await client
      .get(`tocsin/${getOwnStatus.path}?tenant=${encodeURIComponent(name)}`)
      .catch(ifNoTenant);
    if (answer === undefined) return { name, load: undefined };
    const { alerts, groups, silences } = checkedAnswer(getOwnStatus, answer).counts;
    return { name, load: { alerts, groups, silences } };
  };
  const tenants = [];
  for (let at = 0; at < names.length; at += REQUESTS_AT_ONCE)
    tenants.push(...(await Promise.all(names.slice(at, at + REQUESTS_AT_ONCE).map(loadOf))));
  return tenants;
}

/** Without a security file, only the report about the cluster names the tenants, and only up to a limit. */
async function tenantNames(client: AlertmanagerClient): Promise<readonly string[]> {
  const [me, { health }] = await Promise.all([
    call(client, getMe, {}),
    call(client, getCluster, { fresh: true }),
  ]);
  const names = new Set([...me.tenants, ...(health?.tenants ?? []).map(({ name }) => name)]);
  if (names.size < (health?.tenantCount ?? 0))
    throw new CommandFailure(
      `without --security.file, the server names only ${names.size} of its ${health?.tenantCount} tenants; choose one with --tenant`,
    );
  return [...names].toSorted((left, right) => (left < right ? -1 : 1));
}

/** A tenant whose configuration is invalid does not run, and must not hide the others. */
function ifNoTenant(error: unknown): undefined {
  if (!(error instanceof AppError) || error.facts['status'] === undefined) throw error;
}

const shown = (tenant: string): string => (tenant === '' ? '(default)' : tenant);

/** An unknown load is not shown as 0. */
const countsOf = (load: Load): readonly string[] =>
  [load?.alerts, load?.groups, load?.silences].map((count) => String(count ?? '?'));

const tenantRows = ({ tenants }: CellList): readonly (readonly string[])[] => [
  ['Tenant', 'Cell', 'Alerts', 'Notes'],
  ...tenants.map(({ alerts, cell, movingTo, name, pinnedTo }) => [
    shown(name),
    cell ?? '(none)',
    String(alerts),
    [movingTo && `moving to ${movingTo}`, pinnedTo && `pinned to ${pinnedTo}`].filter(Boolean).join(', '),
  ]),
];

const cellRows = ({ cells, tenants }: CellList): readonly (readonly string[])[] => [
  ['Cell', 'State', 'Replicas', 'Tenants', 'Load'],
  ...cells.map(({ addresses, load, name, state }) => [
    name,
    state,
    ...[addresses.length, tenants.filter(({ cell }) => cell === name).length, load].map(String),
  ]),
];
