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
    tenants.set(tenant, { ...placementOf(field, cells), version });
  }
  errors.throwIfAny();
  return { cells, tenants };
}

/** A placement is the name of a cell, or a move such as `{from: cell-1, to: cell-2, step: copying}`. */
function placementOf(field: Field, cells: CellTable['cells']): Omit<Placement, 'version'> {
  const cellIn = (named: Field | undefined): string => {
    const cell = named?.string();
    if (cell !== undefined && !cells.has(cell))
      named?.fail(`cell ${JSON.stringify(cell)} is unknown: expected one of ${[...cells.keys()].join(', ')}`);
    return cell ?? '';
  };
  if (field.node.kind === 'scalar') return { cell: cellIn(field) };
  const fields = field.object(['from', 'to', 'step']);
  const [from, to, step] = [cellIn(fields?.from), cellIn(fields?.to), fields?.step?.string()];
  if (from !== '' && to !== '' && from !== to && (step === 'copying' || step === 'leading'))
    return { cell: step === 'copying' ? from : to, move: { from, to, step } };
  field.fail(
    'expected a cell, or a move with two different cells in from and to, and the step copying or leading',
  );
  return { cell: '' };
}
