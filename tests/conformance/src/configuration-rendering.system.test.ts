import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { load, asYaml, text, quoteClassic, files } from './configuration-examples.ts';

const hasAmtool = spawnSync('amtool', ['--version']).status === 0;
const scratch = mkdtempSync(join(tmpdir(), 'rendering-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** What amtool says against a configuration; '' when it is content. */
function amtool(yaml: string): string {
  const file = join(scratch, 'config.yml');
  writeFileSync(file, yaml);
  const { status, stdout } = spawnSync('amtool', ['check-config', file], { encoding: 'utf8' });
  return status === 0 ? '' : stdout;
}

describe('the rendered configuration', () => {
  it.runIf(hasAmtool)(
    'carries odd strings to amtool unchanged',
    () => {
      const names = fc
        .sample(text, { numRuns: 300, seed: 1 })
        .filter((name) => !/[\0\ud800-\udfff]/.test(name));
      const unique = [...new Set(names)];
      const { rendered } = load(
        asYaml({
          route: { receiver: 'r', routes: unique.map((name) => ({ receiver: name, match: { x: name } })) },
          receivers: ['r', ...unique].map((name) => ({ name })),
        }),
        'classic',
      );
      const file = join(scratch, 'odd.yml');
      writeFileSync(file, rendered);
      const wrong = unique.slice(0, 40).filter((name) => {
        const { stdout } = spawnSync(
          'amtool',
          ['config', 'routes', 'test', `--config.file=${file}`, `x=${quoteClassic(name)}`],
          {
            encoding: 'utf8',
          },
        );
        return stdout !== `${name}\n`;
      });
      expect(wrong).toEqual([]);
    },
    60_000,
  );

  it.runIf(hasAmtool)(
    'is read by amtool 0.25 whenever that can read the file itself',
    () => {
      let count = 0;
      for (const file of files) {
        const original = readFileSync(file, 'utf8');
        // Masked, as peers since 0.26 mask it, a webhook URL is no URL to 0.25.
        if (original.includes('webhook_configs') || amtool(original) !== '') continue;
        expect([file, amtool(load(original).rendered)]).toEqual([file, '']);
        count++;
      }
      expect(count).toBeGreaterThanOrEqual(40);
    },
    60_000,
  );
});
