/** Tests of rules: `tocsin rules test` must agree with `promtool test rules`. */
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

const known: readonly KnownDifference[] = [];

interface TestOfFile {
  readonly name: string;
  readonly error: string;
  readonly differences: readonly unknown[];
}

export const set: ConformanceSet = {
  area: 'corpus',
  name: 'rule-tests',
  folder: corpusDir,
  async run(dir) {
    const files = readIndex<{ readonly promtool: boolean }>(dir, 'rule-tests');
    const names = files.map(([file]) => file);
    const output = await runTocsin(['rules', 'test', '-o', 'json', ...names], join(dir, 'rule-tests'));
    const results = JSON.parse(output) as readonly {
      readonly file: string;
      readonly tests: readonly TestOfFile[];
    }[];
    const tested = new Map(results.map(({ file, tests }) => [file, tests.flatMap(errorsOf)]));
    const differences = files.flatMap(
      ([file, { promtool }]) => differenceOf(file, 'promtool', { isValid: promtool }, tested.get(file)) ?? [],
    );
    return withReasons(files.length, differences, known);
  },
};

const errorsOf = ({ differences, error, name }: TestOfFile): readonly string[] =>
  error === '' && differences.length === 0 ? [] : [`${name}: ${error || JSON.stringify(differences[0])}`];
