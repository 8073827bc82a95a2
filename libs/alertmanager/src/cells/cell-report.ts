/** What a replica says about the cells to `tocsin doctor`, and to the console service. */
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { getCellTable } from '@tocsin/api';
import { CLOCKS_AGREE_MS, type CellReport } from '@tocsin/cluster';
import { AppError, hasEverywhere, messageOf } from '@tocsin/kernel';
import { cellsOf, type Tenant } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { handle } from '../http/handle.ts';
import type { V2Route } from '../http/route.ts';
import type { Cells } from './cells.ts';

const LINES_MAX = 100;

type Ping = Pick<CellReport['others'][number], 'aheadMs' | 'error'>;

const shown = (tenant: Tenant): string => (tenant === '' ? 'the default tenant' : `tenant ${tenant}`);

export class CellReporter {
  readonly #cells: Cells;
  readonly #core: Pick<AlertmanagerCore, 'parts' | 'tenants'>;
  /** The result of the last ping of each other cell. */
  #pings: ReadonlyMap<string, Ping> = new Map();

  constructor(cells: Cells, core: Pick<AlertmanagerCore, 'parts' | 'tenants'>) {
    this.#cells = cells;
    this.#core = core;
  }

  /** Pings the other cells. Never rejects. */
  async examine(): Promise<void> {
    const pings = this.report().others.map(async ({ name }) => {
      const result = await this.#cells.links.compareTime(name, this.#core.parts.clock).then(
        (aheadMs): Ping => (Math.abs(aheadMs) > CLOCKS_AGREE_MS ? { aheadMs: Math.round(aheadMs) } : {}),
        ({ errors: [first = 'no replica is known'] }: AggregateError) => ({ error: messageOf(first) }),
      );
      return [name, result] as const;
    });
    this.#pings = new Map(await Promise.all(pings));
  }

  report(): CellReport {
    const { first, name, table } = this.#cells;
    const { tenants } = this.#core;
    // A cell of `--cell.initial` has tenants before its first replica has written it into the table.
    const counts = new Map([...table.cells.keys()].map((cell) => [cell, 0]));
    const moves: string[] = [];
    for (const tenant of tenants.names) {
      const placement = this.#cells.placementOf(tenant);
      for (const cell of cellsOf(placement)) counts.set(cell, (counts.get(cell) ?? 0) + 1);
      const { cell, move } = placement;
      if (move) moves.push(`${shown(tenant)} is moving from ${move.from} to ${move.to}; ${cell} leads`);
    }
    const others = [...counts]
      .filter(([cell]) => cell !== name)
      .toSorted(([left], [right]) => compareUtf8(left, right))
      .map(([cell, count]) => ({ name: cell, tenants: count, ...this.#pings.get(cell) }));
    const standIns = [...tenants.all()]
      .filter(({ role }) => role === 'stand-in')
      .map(
        ({ tenant }) => `notifies for ${shown(tenant)} in place of ${this.#cells.placementOf(tenant).cell}`,
      );
    const cutOff = [...tenants.all()].flatMap(({ otherCell, tenant }) => {
      const cell = otherCell?.awaitedCell;
      return cell === undefined ? [] : `${shown(tenant)} waits for cell ${cell}, and gets no "resolved"`;
    });
    return {
      name,
      first,
      revision: table.revision,
      tenants: counts.get(name) ?? 0,
      others,
      moves: moves.slice(0, LINES_MAX),
      standIns: standIns.slice(0, LINES_MAX),
      cutOff: cutOff.slice(0, LINES_MAX),
    };
  }
}

/** `cells` is undefined without `--cell.name`. */
export const cellTableRoute = (cells: Cells | undefined): V2Route =>
  handle(getCellTable, ({ request }) => {
    if (cells === undefined) throw new AppError('not-found', 'this installation has no cells');
    if (!hasEverywhere(request.identity?.grants, 'view'))
      throw new AppError(
        'permission',
        "the table names all tenants, so this needs a role with tenants: ['*']",
      );
    const { revision, tenants } = cells.table;
    return {
      firstCell: cells.first,
      revision,
      tenants: [...tenants].map(([tenant, placement]) => ({ tenant, ...placement })),
    };
  });
