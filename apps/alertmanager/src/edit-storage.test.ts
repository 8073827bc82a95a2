import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROUTING_STORE_TENANT } from '@tocsin/alertmanager-features';
import { RuleTable } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { beforeEach, expect, it } from 'vitest';
import { keyOfFolder } from './edit-storage.ts';

let folder: string;
let file: string;
let store: RuleTable;
beforeEach(() => {
  const parent = mkdtempSync(join(tmpdir(), 'tocsin-key-'));
  folder = join(parent, 'edits');
  file = join(folder, 'secret-key');
  store = new RuleTable();
  return () => rmSync(parent, { recursive: true });
});
const key = (): Promise<string> => keyOfFolder(folder, store, captureLogger());

it('creates one private key for replicas that start at once, and keeps it', async () => {
  const keys = await Promise.all(Array.from({ length: 8 }, key));
  expect(new Set([...keys, await key()]).size).toBe(1);
  expect(keys[0]?.length).toBeGreaterThanOrEqual(32);
  expect([folder, file].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
});

it('creates no new key while a stored routing needs the lost one', async () => {
  await key();
  const changes = [{ key: 'routing/', text: 'encrypted' }];
  await store.write({ tenant: ROUTING_STORE_TENANT, basedOn: 0, at: 0, by: '', changes });
  rmSync(file);
  await expect(key()).rejects.toThrow(`${file} is missing or empty`);
  expect(existsSync(file)).toBe(false);
});

it('refuses an empty key', async () => {
  await key();
  writeFileSync(file, '\n');
  await expect(key()).rejects.toThrow(`${file} is missing or empty`);
});
