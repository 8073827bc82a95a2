import { describe } from 'vitest';
import { hasPostgres } from '../support/database.ts';
import { inPostgres } from '../support/storage.ts';
import { restartTests } from './restart.contract.ts';

describe.skipIf(!hasPostgres())('with PostgreSQL', () => {
  restartTests(inPostgres);
});
