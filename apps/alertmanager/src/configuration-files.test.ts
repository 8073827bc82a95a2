import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkedConfiguration, writtenText, type CheckedConfiguration } from '@tocsin/alertmanager-core';
import { readYaml, WatchedFiles } from '@tocsin/runtime';
import { afterAll, expect, it } from 'vitest';
import { configurationFiles } from './configuration-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'tocsin-provisioning-'));
afterAll(() => rmSync(folder, { recursive: true }));
const alerting = join(folder, 'provisioning', 'alerting');
const tenants = join(folder, 'tenants');
for (const path of [alerting, tenants]) mkdirSync(path, { recursive: true });

const hook = (orgId: number, url: string): string =>
  JSON.stringify({
    contactPoints: [{ orgId, name: 'hook', receivers: [{ uid: 'u', type: 'webhook', settings: { url } }] }],
    policies: [{ orgId, receiver: 'hook' }],
    templates: [{ orgId, name: 'where', template: 'here' }],
  });
const flags = {
  configFile: '',
  provisioningPath: join(folder, 'provisioning'),
  tenantsPath: '',
  tenantsLimitsFile: '',
};
const check = async (
  written: Awaited<ReturnType<ReturnType<typeof configurationFiles>['readConfiguration']>>,
): Promise<CheckedConfiguration> =>
  checkedConfiguration(
    written,
    { mode: 'fallback' },
    {
      readDocument: readYaml,
      readTemplates: () => Promise.resolve([]),
      settingsError: () => undefined,
    },
  );

it('uses the provisioning files of organisation 1, and reads them again when one changes', async () => {
  writeFileSync(join(alerting, 'one.json'), hook(1, 'http://one'));
  writeFileSync(join(alerting, 'two.yaml'), hook(2, 'http://two'));
  const watched = new WatchedFiles();
  const { readConfiguration, tenants: none } = configurationFiles(flags, watched);
  const { receivers, templateSet, warnings } = await check(await readConfiguration());
  expect(none).toBeUndefined();
  expect(receivers.map(({ integrations }) => integrations[0]?.settings)).toEqual([
    expect.objectContaining({ url: 'http://one' }),
    undefined,
  ]);
  expect(templateSet.has('where')).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining('organisations 2 are ignored'));
  expect(await watched.isChanged()).toBe(false);
  writeFileSync(join(alerting, 'one.json'), hook(1, 'http://other'));
  expect(await watched.isChanged()).toBe(true);
});

it('adds the provisioning files of an organisation to the configuration of its tenant', async () => {
  writeFileSync(join(tenants, '2.yml'), 'global: {resolve_timeout: 7m}');
  writeFileSync(join(tenants, 'team.yml'), 'route: {receiver: a}');
  const files = configurationFiles({ ...flags, tenantsPath: tenants }, new WatchedFiles());
  const listed = (await files.tenants?.list()) ?? [];
  expect(listed.map(({ tenant }) => tenant)).toEqual(['2', 'team', '1']);
  const [second, team] = await Promise.all(listed.map(({ read }) => read()));
  expect(await check(second ?? '')).toMatchObject({ resolveTimeoutMs: 420_000, route: { receiver: 'hook' } });
  expect(writtenText(team ?? '')).toBe('route: {receiver: a}');
});

it('names a file that cannot be read', async () => {
  writeFileSync(join(alerting, 'bad.yml'), 'a: [');
  const { readConfiguration } = configurationFiles(flags, new WatchedFiles());
  await expect(readConfiguration()).rejects.toThrow(/alerting\/bad\.yml: line 1/);
  const missing = configurationFiles(
    { ...flags, provisioningPath: join(folder, 'none') },
    new WatchedFiles(),
  );
  await expect(missing.readConfiguration()).rejects.toThrow(/--provisioning\.path=.*none: /);
});
