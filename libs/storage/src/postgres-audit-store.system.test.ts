import type { AuditQuery, AuditRecord } from '@tocsin/kernel';
import { expect, it, onTestFinished } from 'vitest';
import { postgresAuditStoreOn } from './postgres-audit-store.ts';
import { PostgresDatabase } from './postgres-database.ts';
import { noDebianPostgres, startDebianPostgres } from './testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { sql } from './testing/test-database.ts';

const DAY = 86_400_000;

const recordOf = (id: string, daysAgo: number, tenant = ''): AuditRecord => ({
  id,
  at: new Date(Date.now() - daysAgo * DAY).toISOString(),
  replica: 'one',
  caller: "o'neil",
  method: 'oidc',
  address: '::1',
  tenant,
  action: 'silence.save',
  object: 'GET /\0\ud800',
  after: { comment: '\0' },
  result: 'done',
  traceId: '',
});

it.skipIf(noDebianPostgres() !== undefined)(
  'keeps audit records unchanged for 400 days',
  async () => {
    const server = await startDebianPostgres();
    const { url } = server;
    const database = new PostgresDatabase({
      url,
      logger: listLogger(),
      timers: nodeTimers,
      random: nodeRandom,
    });
    onTestFinished(() => database.close().then(() => server.remove()));
    const store = postgresAuditStoreOn(database);
    const found = (more: Partial<AuditQuery> = {}): Promise<readonly AuditRecord[]> =>
      store.query({ equal: [], from: 0, to: Date.now(), limit: 10, ...more });
    const [expired, old, fresh] = [recordOf('a', 401), recordOf('b', 399, 'shop'), recordOf('c', 1)];
    await store.append([expired, old]);
    await store.append([old, fresh]);
    expect(await found()).toEqual([fresh, old, expired]);
    expect(await found({ equal: [['tenant', 'shop']] })).toEqual([old]);
    expect(await found({ beforeId: 'c', limit: 1 })).toEqual([old]);
    expect(await found({ from: Date.parse(fresh.at) })).toEqual([fresh]);

    for (const change of [
      "UPDATE tocsin_audit SET caller = ''",
      'DELETE FROM tocsin_audit',
      'TRUNCATE tocsin_audit',
    ])
      await expect(sql(url, change)).rejects.toThrow('append-only');
    await store.dropExpired();
    expect(await found()).toEqual([fresh, old]);
  },
  120_000,
);
