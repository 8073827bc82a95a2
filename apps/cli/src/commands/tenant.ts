/** `tocsin tenant list` and `tocsin cell remove`. */
import {
  checkedAnswer,
  deleteCell,
  getCells,
  getCluster,
  getMe,
  getOwnStatus,
  type CellList,
} from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { cellsOf } from '@tocsin/model';
import { ifNotFound, type AlertmanagerClient } from '../alertmanager-client.ts';
import { onlyWord } from '../arguments.ts';
import { call } from '../call-endpoint.ts';
import { CommandFailure, outputOf, printJson, type Command } from '../command.ts';
import { printable, table } from '../output/table.ts';

type Load = CellList['tenants'][number]['load'];

const LOAD = ['Alerts', 'Groups', 'Silences'];
const REQUESTS_AT_ONCE = 8;

export const tenantList: Command = {
  summary: 'shows the tenants with their cells, load and moves',
  details: [
    'With cells, it needs a role in all tenants. The exit code is 1 if a cell does not answer, because the list then lacks its load.',
  ],
  run: async (args, deps) => {
    const client = deps.client(args.text('url'));
    const list = await call(client, getCells, {}).catch(ifNotFound);
    const { cells, tenants } = list ?? {
      cells: [],
      tenants: await tenantsWithoutCells(client, args.text('tenant')),
    };
    if (outputOf(args) === 'json') printJson(deps, list ?? { cells, tenants });
    else {
      const lines =
        list === undefined
          ? table([
              ['Tenant', ...LOAD],
              ...tenants.map(({ load, name }) => [shown(name), ...totalOf([load])]),
            ])
          : [...table(tenantRows(list)), '', ...table(cellRows(list))];
      for (const line of lines) deps.print(line.trimEnd());
    }
    const silent = cells.flatMap(({ error, name }) =>
      error ? `cell ${name} does not answer: ${error}` : [],
    );
    if (silent.length > 0) throw new CommandFailure(printable(silent.join('; ')));
  },
};

export const cellRemove: Command = {
  words: 'NAME',
  summary: 'removes a cell from the table, before it is shut down',
  details: [
    'It is refused while the cell has tenants or receives alerts. A replica of the cell that starts afterwards adds it again.',
  ],
  flags: { 'if-exists': { type: 'boolean', doc: 'succeed if the cell is not in the table' } },
  run: async (args, deps) => {
    const name = onlyWord(args, 'expected the name of one cell');
    const client = deps.client(args.text('url'));
    // A 404 could also come from a wrong URL, and must not let Helm delete a cell that has tenants.
    if (args.is('if-exists')) {
      const { cells, tenants } = await call(client, getCells, {});
      if (!cells.some((cell) => cell.name === name) && !tenants.some((each) => cellsOf(each).includes(name)))
        return deps.print(`Cell ${name} is not in the table.`);
    }
    await call(client, deleteCell, { name });
    deps.print(`Cell ${name} was removed. You can shut down its replicas now.`);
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
const totalOf = (loads: readonly Load[]): readonly string[] =>
  (['alerts', 'groups', 'silences'] as const).map((field) =>
    loads.length > 0 && loads.every((load) => load === undefined)
      ? '?'
      : String(loads.reduce((sum, load) => sum + (load?.[field] ?? 0), 0)),
  );

const tenantRows = ({ tenants }: CellList): readonly (readonly string[])[] => [
  ['Tenant', 'Cell', ...LOAD, 'Move'],
  ...tenants.map(({ cell, load, move, name }) => [
    shown(name),
    cell,
    ...totalOf([load]),
    move === undefined ? '' : `from ${move.from} to ${move.to}, ${move.step}`,
  ]),
];

function cellRows({ cells, tenants }: CellList): readonly (readonly string[])[] {
  const names = new Set([...cells.map(({ name }) => name), ...tenants.map(({ cell }) => cell)]);
  const rows = [...names].map((name) => {
    const cell = cells.find((each) => each.name === name);
    const loads = tenants.filter((each) => each.cell === name).map(({ load }) => load);
    const state =
      cell === undefined ? 'never started' : cell.error === undefined ? 'reachable' : 'unreachable';
    return [name, state, String(loads.length), ...totalOf(loads)];
  });
  return [['Cell', 'State', 'Tenants', ...LOAD], ...rows];
}
