import { describe } from 'vitest';
import { inFiles } from '../support/storage.ts';
import { crashTests } from './crash.contract.ts';

describe('with files', () => {
  crashTests(inFiles);
});
