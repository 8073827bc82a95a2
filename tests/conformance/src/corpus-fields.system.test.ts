/** Every field in other people's files is honoured, harmless or reported. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { corpusDir } from './corpus.ts';
import { documentsOf, fieldsThatAre, judgeFields, type Format } from './field-judge.ts';
import { publishedDocuments } from './published-fields.ts';

/** Short files come first, because a file is loaded again for each field that is new. */
const textsIn = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .toSorted()
    .map((name) => join(folder, name))
    .filter((file) => statSync(file).isFile())
    .map((file) => readFileSync(file, 'utf8'))
    .toSorted((a, b) => a.length - b.length);

it.skipIf(!existsSync(corpusDir)).each<readonly [string, Format]>([
  ['rules', 'rules'],
  ['alertmanager', 'alertmanager'],
  ['grafana', 'provisioning'],
])('no field in corpus/%s is dropped without a word', async (folder, format) => {
  const documents = documentsOf(textsIn(join(corpusDir, folder)));
  expect(documents.length).toBeGreaterThan(0);
  const verdicts = await judgeFields(format, [...publishedDocuments[format], ...documents]);
  expect(fieldsThatAre('dropped', verdicts)).toEqual([]);
});
