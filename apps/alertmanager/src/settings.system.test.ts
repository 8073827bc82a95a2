import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { defaultTexts, type SettingSpec } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { settings } from './settings.ts';

const REAL = '/usr/bin/prometheus-alertmanager';
const isThere = existsSync(REAL) || process.env['CI'] === 'true';

describe('the command line', () => {
  it.skipIf(!isThere)('accepts every flag of the real Alertmanager', () => {
    const help = execFileSync(REAL, ['--help'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
    const theirs = [...help.matchAll(/^ {2}(?: {4}|-\w, )--(?:\[no-\])?([a-z][a-z.-]*[a-z])/gm)].map(
      (match) => match[1] ?? '',
    );
    const ours = new Set(Object.values(settings).map(({ flag }) => flag as string));
    expect(theirs.length).toBeGreaterThan(25);
    // help, help-long, help-man and version are commands, not settings.
    expect(theirs.filter((flag) => !ours.has(flag) && !/^(help.*|version)$/.test(flag))).toEqual([]);
  });

  it.skipIf(!isThere)('has the defaults of the real Alertmanager, except for the folders of Debian', () => {
    const help = execFileSync(REAL, ['--help'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
    const ours = new Map(
      Object.values<SettingSpec>(settings).map((spec) => [spec.flag ?? '', defaultTexts(spec).join()]),
    );
    const theirs = [...help.matchAll(/^ {6}--([a-z][a-z.-]*[a-z])=(\S+)/gm)].map(
      ([, flag = '', shown = '']) => [
        flag,
        // A placeholder in capitals means that the flag has no default.
        /^[A-Z.-]+$/.test(shown) ? '' : shown.replaceAll('"', ''),
      ],
    );
    expect(theirs.length).toBeGreaterThan(20);
    const DEBIANS = new Set(['config.file', 'storage.path', 'web.ui-path']);
    for (const [flag = '', shown] of theirs)
      if (!DEBIANS.has(flag))
        expect([flag, ours.get(flag)]).toEqual([flag, flag === 'web.timeout' ? '0s' : shown]);
  });
});
