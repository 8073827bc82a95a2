import type { Random } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import type { PostgresDatabase } from './postgres-database.ts';
import { postgresRuleStoreOn } from './postgres-rule-store.ts';

it('does not mention rules in errors, because it also stores the table of cells', async () => {
  const run = (doing: string): Promise<never> => Promise.reject(new Error(doing));
  const store = postgresRuleStoreOn({ run } as unknown as PostgresDatabase, {} as Random);
  await expect(store.revision('')).rejects.toThrow('checking for changes');
  await expect(store.load('', 0)).rejects.toThrow('loading changes');
});
