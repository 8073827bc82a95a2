/** Reads `--cell.table-file`, the table of installations without a database. */
import { tenantNameError } from '@tocsin/kernel';
import type { Cell, CellTable, Placement, Tenant } from '@tocsin/model';
import { DocumentErrors, Field, type DocNode } from '@tocsin/settings';
import { cellNameError } from './placement.ts';

/** Throws AppError `invalid` with all errors of the file. */
export function readCellTable(document: DocNode): Omit<CellTable, 'revision'> {
  const errors = new DocumentErrors();
  const root = Field.root(document, errors);
  const fields = root.object(['version', 'cells', 'tenants']);
  const version = fields?.version?.integer() ?? 1;
  if (version < 1) fields?.version?.fail(`expected a whole number from 1, got ${version}`);
  const cells = new Map<string, Cell>();
  for (const [name, field] of fields?.cells?.entries() ?? []) {
    const error = cellNameError(name);
    if (error !== undefined) field.fail(error);
    const addresses = field.items()?.flatMap((each) => each.string() ?? []);
    if (addresses?.length === 0)
      field.fail('expected the gRPC addresses of its replicas, such as [am-1:9095]');
    cells.set(name, { name, addresses: addresses ?? [] });
  }
  if (cells.size === 0) root.fail('expected cells, such as "cells: {cell-1: [am-1:9095]}"');
  const tenants = new Map<Tenant, Placement>();
  for (const [tenant, field] of fields?.tenants?.entries() ?? []) {
    const error = tenant === '' ? undefined : tenantNameError(tenant);
    if (error !== undefined) field.fail(error);
    const cell = field.string();
    if (cell !== undefined && !cells.has(cell))
      field.fail(`cell ${JSON.stringify(cell)} is unknown: expected one of ${[...cells.keys()].join(', ')}`);
    tenants.set(tenant, { cell: cell ?? '', version });
  }
  errors.throwIfAny();
  return { cells, tenants };
}
