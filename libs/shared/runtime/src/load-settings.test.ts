import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { loadSettings, readSettings } from './load-settings.ts';
import type { SettingsHost } from './load-settings.ts';

const table = {
  listen: { type: 'address', flag: 'web.listen-address', default: ':9093', doc: 'Address to listen on.' },
  token: { type: 'secret', ini: 'web.token', default: '', doc: 'A token.' },
} as const;
const program = {
  program: 'alertmanager',
  summary: 'Sends notifications.',
  versionText: 'alertmanager, version 1.2.3',
};

const read = (host: Partial<SettingsHost>) =>
  readSettings(table, program, {
    args: [],
    env: {},
    readFile: (path) => {
      if (path === 'a.ini') return '[web]\nlisten_address = :1\ntoken = $__file{secret}';
      if (path === 'secret') return 'hunter2\n';
      throw new Error(`${path}: no such file`);
    },
    ...host,
  });

describe('readSettings', () => {
  it('reads the settings file given by flag or environment, and files that it refers to', () => {
    for (const host of [{ args: ['--settings.file=a.ini'] }, { env: { TOCSIN_SETTINGS_FILE: 'a.ini' } }]) {
      expect(read(host)).toMatchObject({
        kind: 'run',
        settings: { values: { listen: ':1', token: 'hunter2' } },
      });
    }
  });

  it('handles --help and --version with exit code 0, even if other flags are invalid', () => {
    expect(read({ args: ['--nonsense', '--help'] })).toMatchObject({ kind: 'exit', code: 0, stderr: '' });
    expect(read({ args: ['--version'] })).toEqual({
      kind: 'exit',
      code: 0,
      stdout: 'alertmanager, version 1.2.3\n',
      stderr: '',
    });
  });

  it('reports each invalid flag in one line, with exit code 1', () => {
    expect(read({ args: ['--web.listen-adress=x', '--web.listen-address=y'] })).toEqual({
      kind: 'exit',
      code: 1,
      stdout: '',
      stderr:
        "alertmanager: error: unknown long flag '--web.listen-adress'; did you mean --web.listen-address?\n" +
        'alertmanager: error: --web.listen-address: "y" is not host:port, like 10.0.0.1:9094, [::1]:9094 or :9094\n' +
        'alertmanager: try --help\n',
    });
  });
});

it('reads a secret again after its file has changed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tocsin-settings-'));
  const file = join(folder, 'token');
  vi.stubEnv('TOCSIN_WEB_TOKEN__FILE', file);
  const { argv } = process;
  process.argv = argv.slice(0, 2);
  onTestFinished(() => {
    process.argv = argv;
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(file, 'first\n');
  const { readAgain, values } = loadSettings(table, program);
  writeFileSync(file, 'second\n');
  expect([values.token, readAgain().token]).toEqual(['first', 'second']);
  rmSync(file);
  expect(readAgain).toThrow('TOCSIN_WEB_TOKEN__FILE');
  writeFileSync(file, 'third\n');
  expect(readAgain().token).toBe('third');
});
