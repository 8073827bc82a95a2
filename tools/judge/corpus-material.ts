import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readIndex } from '../conformance/corpus.ts';
import type { Material } from './incidents.ts';

/** Returns the configurations and rule files of the corpus that the real programs accept. */
export function corpusMaterial(dir: string): Material {
  const read = (kind: string, file: string): string => readFileSync(join(dir, kind, file), 'utf8');
  const accepted = (kind: string, program: string): readonly string[] =>
    readIndex<Record<string, unknown>>(dir, kind).flatMap(([file, verdict]) =>
      verdict[program] === true ? file : [],
    );
  const rules = accepted('rules', 'promtool');
  return {
    configurations: Object.fromEntries(
      accepted('alertmanager', 'amtool').map((file) => [file, read('alertmanager', file)]),
    ),
    ruleFile: (choice) => read('rules', rules[choice % rules.length] ?? ''),
  };
}
