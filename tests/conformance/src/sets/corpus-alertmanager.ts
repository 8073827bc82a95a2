/** Configurations of Alertmanager: `tocsin check-config` must accept what `amtool check-config` accepts. */
import { join } from 'node:path';
import type { ConformanceSet } from '../conformance-set.ts';
import {
  corpusDir,
  differenceOf,
  readIndex,
  runTocsin,
  withReasons,
  type KnownDifference,
} from '../corpus.ts';

const known: readonly KnownDifference[] = [
  {
    when: /refused by amtool: .*field labels not found in type config\.plain/s,
    why: 'Routes can have labels since Alertmanager 0.34; the verdicts are those of 0.33.',
  },
];

export const set: ConformanceSet = {
  area: 'corpus',
  name: 'alertmanager',
  folder: corpusDir,
  async run(dir) {
    const files = readIndex<{ readonly amtool: boolean; readonly why?: string }>(dir, 'alertmanager');
    const names = files.map(([file]) => file);
    const output = await runTocsin(['check-config', '-o', 'json', ...names], join(dir, 'alertmanager'));
    const checked = new Map(
      (
        JSON.parse(output) as readonly {
          readonly file: string;
          readonly errors: readonly { readonly message: string }[];
        }[]
      ).map(({ file, errors }) => [file, errors.map(({ message }) => message)]),
    );
    const differences = files.flatMap(
      ([file, { amtool, ...more }]) =>
        differenceOf(file, 'amtool', { isValid: amtool, ...more }, checked.get(file)) ?? [],
    );
    return withReasons(files.length, differences, known);
  },
};
