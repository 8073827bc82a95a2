/** The commands recognise the kind of each real file. `CORPUS_DIR` names the folder with the files. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { orUndefined } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { expect, it } from 'vitest';
import { kindOf } from '../../../apps/cli/src/migrate/file-kind.ts';

const corpus = process.env['CORPUS_DIR'] ?? join(import.meta.dirname, '../../../../shared/corpus');

const filesIn = (folder: string): readonly string[] =>
  readdirSync(join(corpus, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.(ya?ml|json)$/.test(file))
    .map((file) => join(folder, file));

it.skipIf(!existsSync(corpus)).each([
  ['alertmanager', 'alertmanager'],
  ['grafana', 'provisioning'],
  ['rules', 'rules'],
])('takes the files in %s for the kind %s, also without apiVersion', (folder, expected) => {
  const files = filesIn(folder);
  expect(files.length).toBeGreaterThan(0);
  const mistaken = files.filter((file) => {
    const text = readFileSync(join(corpus, file), 'utf8');
    return [text, text.replace(/^apiVersion:.*/m, '')].some((each) => {
      const document = orUndefined(() => readYaml(each));
      return document !== undefined && kindOf(document) !== expected;
    });
  });
  expect(mistaken).toEqual([]);
});
