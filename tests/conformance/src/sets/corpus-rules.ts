/** Rule files: `tocsin rules check` must accept what promtool or vmalert accepts. */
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
    when: /accepted here, .*field (?:namespace|partial_response_strategy) not found/s,
    why: 'Rule files of mimirtool and Thanos are accepted, too.',
  },
  {
    when: /accepted here, .*field type not found/s,
    why: 'Groups of vmalert for Graphite and VictoriaLogs are left out with a warning, so their expressions are not checked.',
  },
];

export const set: ConformanceSet = {
  area: 'corpus',
  name: 'rules',
  folder: corpusDir,
  async run(dir) {
    const files = readIndex<{
      readonly promtool: boolean;
      readonly vmalert: boolean;
      readonly why?: string;
    }>(dir, 'rules');
    const names = files.map(([file]) => file);
    const output = await runTocsin(['rules', 'check', '-o', 'json', ...names], join(dir, 'rules'));
    const checked = new Map(
      (JSON.parse(output) as readonly { readonly file: string; readonly errors: readonly string[] }[]).map(
        ({ file, errors }) => [file, errors],
      ),
    );
    const differences = files.flatMap(([file, { promtool, vmalert, ...more }]) => {
      const errors = checked.get(file);
      // Files of vmalert are accepted, too. An expression in MetricsQL needs VictoriaMetrics, so it may be refused.
      const isValid = promtool || (vmalert && errors?.length === 0);
      return differenceOf(file, 'promtool', { isValid, ...more }, errors) ?? [];
    });
    return withReasons(files.length, differences, known);
  },
};
