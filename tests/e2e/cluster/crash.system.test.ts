import { describe } from 'vitest';
import { hasPostgres } from '../support/database.ts';
import { inPostgres } from '../support/storage.ts';
import { crashTests } from './crash.contract.ts';

describe.skipIf(!hasPostgres())('with PostgreSQL', () => {
  crashTests(inPostgres);
});
