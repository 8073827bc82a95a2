import { describe } from 'vitest';
import { hasPostgres } from '../support/database.ts';
import { cellTests } from './cells.contract.ts';

describe.skipIf(!hasPostgres())('cells with long outages', () => {
  // The cell is cut off for longer than an alert is valid, and than the 5 minutes for which a restored one is kept.
  cellTests({ outageMs: 120_000, cutOffMs: 360_000 });
});
