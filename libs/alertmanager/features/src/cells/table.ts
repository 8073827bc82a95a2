/** The table of cells and tenants is kept as edited texts, so each change is a compare-and-set on its revision. */
import { messageOf, type Book, type Logger, type RuleChange, type StoredRule } from '@tocsin/kernel';
import type { CellTable, Placement, Tenant } from '@tocsin/model';

/** The table shares the tables of edited rules. No tenant can have this name, because it contains a slash. */
export const TABLE_STORE_TENANT = 'cells/';
const DRAINED = 'drained/';
const TENANT = 'tenant/';

export const drainChange = (cell: string, processIds: readonly string[]): RuleChange => ({
  key: DRAINED + cell,
  text: JSON.stringify(processIds),
});

export const placementChange = (tenant: Tenant, placement: Placement): RuleChange => ({
  key: TENANT + tenant,
  text: JSON.stringify(placement),
});

export class TableBook implements Book {
  /** This is another object after each change. */
  table: CellTable = { revision: 0, tenants: new Map(), drained: new Map() };

  get revision(): number {
    return this.table.revision;
  }

  take(rows: readonly StoredRule[], revision: number, logger: Logger): void {
    const tenants = new Map(this.table.tenants);
    const drained = new Map(this.table.drained);
    for (const { isDeleted, key, text } of rows) {
      const entries: Map<string, unknown> | undefined = key.startsWith(TENANT)
        ? tenants
        : key.startsWith(DRAINED)
          ? drained
          : undefined;
      const name = key.slice(key.indexOf('/') + 1);
      try {
        if (isDeleted) entries?.delete(name);
        else entries?.set(name, JSON.parse(text));
      } catch (error) {
        logger.error('Cannot read an entry of the table of cells; ignoring it', {
          key,
          err: messageOf(error),
        });
      }
    }
    this.table = { revision, tenants, drained };
  }
}
