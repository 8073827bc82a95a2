import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { nodeTimers } from '@tocsin/runtime';
import { TenantFolder } from './tenant-folder.ts';

it('finds tenants by their files and by Grafana organisations, which keep a file that breaks', async () => {
  const root = mkdtempSync(join(tmpdir(), 'tocsin-tenants-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text = ''): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const path of ['red.yml', 'red/api.yaml', 'red/.hidden.yml', 'limits.yml']) write(`tenants/${path}`);
  write('grafana/datasources/first.yml', 'apiVersion: 1\ndatasources: [{ name: a }]');
  write('grafana/alerting/both.yml', 'apiVersion: 1\ngroups: [{ name: a }, { name: b, orgId: 2 }]');
  write('grafana/alerting/empty.yml');
  const folder = new TenantFolder(
    {
      tenantsPath: join(root, 'tenants'),
      tenantsLimitsFile: join(root, 'tenants/limits.yml'),
      provisioningPath: join(root, 'grafana'),
    },
    { env: () => undefined, file: () => '' },
    nodeTimers(),
  );
  const found = async (): Promise<unknown> => {
    const { errors, tenants } = await folder.list();
    const paths: Record<string, unknown> = { errors: errors.length };
    for (const [tenant, source] of tenants) {
      const { dataSources, provisioning, rules } = await source.load();
      paths[tenant] = [dataSources, rules, provisioning].flat().map(({ file }) => relative(root, file));
    }
    return paths;
  };
  const expected = {
    red: ['tenants/red.yml', 'tenants/red/api.yaml'],
    1: ['grafana/datasources/first.yml', 'grafana/alerting/both.yml'],
    2: ['grafana/alerting/both.yml'],
  };
  expect(await found()).toEqual({ ...expected, errors: 0 });
  write('grafana/alerting/both.yml', 'groups: [');
  expect(await found()).toEqual({ ...expected, errors: 1 });
});
