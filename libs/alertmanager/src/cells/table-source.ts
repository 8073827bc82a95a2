/** Where the table of cells and tenants comes from: edited texts in the database, or a file. */
import { readCellTable } from '@tocsin/alerting';
import { every, type AlertmanagerParts } from '@tocsin/alertmanager-core';
import {
  AppError,
  EditedTexts,
  messageOf,
  type Book,
  type Cancel,
  type Logger,
  type RuleChange,
  type StoredRule,
} from '@tocsin/kernel';
import type { Cell, CellTable, Placement, Tenant } from '@tocsin/model';
import type { CellParts } from './parts.ts';

/** The table shares the tables of edited rules. No tenant can have this name, because it contains a slash. */
const STORE_TENANT = 'cells/';
const CELL = 'cell/';
const TENANT = 'tenant/';
const CHECK_FILE_MS = 5_000;
const EMPTY: CellTable = { revision: 0, cells: new Map(), tenants: new Map() };

export interface TableSource {
  /** This is another object after each change. */
  readonly table: CellTable;
  readonly isEditable: boolean;
  /** Does not wait long for an unreachable database. Rejects with AppError if a file is invalid. */
  start(onChange: () => void): Promise<void>;
  /** Reads the table now. Never rejects. */
  catchUp(): Promise<void>;
  /** `plan` runs again if another replica was faster. Rejects with its error, `unavailable` or `precondition`. */
  edit(by: string, plan: (table: CellTable) => readonly RuleChange[]): Promise<void>;
  stop(): Promise<void>;
}

/** Without addresses, the cell is removed. */
export const cellChange = (name: string, addresses?: readonly string[]): RuleChange => ({
  key: CELL + name,
  text: addresses && JSON.stringify({ addresses }),
});

/** Without a placement, the tenant is removed. */
export const placementChange = (tenant: Tenant, placement?: Placement): RuleChange => ({
  key: TENANT + tenant,
  text: placement && JSON.stringify(placement),
});

class TableBook implements Book {
  table: CellTable = EMPTY;

  get revision(): number {
    return this.table.revision;
  }

  take(rows: readonly StoredRule[], revision: number, logger: Logger): void {
    const cells = new Map(this.table.cells);
    const tenants = new Map(this.table.tenants);
    for (const { isDeleted, key, text } of rows) {
      const name = key.slice(key.indexOf('/') + 1);
      try {
        if (key.startsWith(CELL)) {
          if (isDeleted) cells.delete(name);
          else cells.set(name, { name, addresses: [...(JSON.parse(text) as Cell).addresses] });
        } else if (key.startsWith(TENANT)) {
          if (isDeleted) tenants.delete(name);
          else tenants.set(name, JSON.parse(text) as Placement);
        }
      } catch (error) {
        logger.error('Cannot read an entry of the table of cells; ignoring it', {
          key,
          err: messageOf(error),
        });
      }
    }
    this.table = { revision, cells, tenants };
  }
}

export function tableSource(parts: AlertmanagerParts, given: CellParts['table']): TableSource {
  if ('read' in given) return fileSource(parts, given);
  const book = new TableBook();
  const edited = new EditedTexts({ ...parts, ...given, what: 'table of cells', book, tenant: STORE_TENANT });
  return {
    get table(): CellTable {
      return book.table;
    },
    isEditable: true,
    start(onChange) {
      edited.onChange = () => Promise.resolve(onChange());
      return edited.start();
    },
    catchUp: () => edited.catchUp(),
    async edit(by, plan) {
      await edited.refresh().catch((error: unknown) => {
        throw new AppError('unavailable', `cannot change the table of cells: ${messageOf(error)}`);
      });
      await edited.edit(by, ({ table }) => ({ changes: plan(table) }));
    },
    stop: () => edited.stop(),
  };
}

function fileSource(
  { logger, readDocument, timers }: AlertmanagerParts,
  { path, read }: Extract<CellParts['table'], { read: unknown }>,
): TableSource {
  let table = EMPTY;
  let lastText: string | undefined;
  let lastError: string | undefined;
  let onChange = (): void => undefined;
  let cancel: Cancel | undefined;
  const load = async (): Promise<void> => {
    const text = await read();
    if (text === lastText) return;
    try {
      table = { revision: hashOf(text), ...readCellTable(readDocument(text)) };
    } catch (error) {
      throw AppError.invalid(`--cell.table-file=${path}: ${messageOf(error)}`);
    }
    [lastText, lastError] = [text, undefined];
    onChange();
  };
  const catchUp = (): Promise<void> =>
    load().catch((error: unknown) => {
      const err = messageOf(error);
      if (err !== lastError)
        logger.error('Cannot read the table of cells; keeping the last known version', { err });
      lastError = err;
    });
  return {
    get table(): CellTable {
      return table;
    },
    isEditable: false,
    async start(listener) {
      await load();
      onChange = listener;
      cancel = every(timers, CHECK_FILE_MS, () => void catchUp());
    },
    catchUp,
    edit: () =>
      Promise.reject(
        new AppError(
          'precondition',
          `the table of cells is the file ${path}; change it there, on all replicas`,
        ),
      ),
    stop: () => Promise.resolve(cancel?.()),
  };
}

/** Never returns 0, which stands for no table. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return (hash >>> 0) + 1;
}
