import { describe } from 'vitest';
import { inFiles } from '../support/storage.ts';
import { restartTests } from './restart.contract.ts';

describe('with files', () => {
  restartTests(inFiles);
});
