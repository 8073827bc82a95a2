/**
 * The corpus: real files from public repositories, with the verdicts of the real programs. It is not part of this
 * repository. `CORPUS_DIR` names its folder; without the folder, its sets are left out.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { CaseNote, Verdict } from './conformance-set.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

export const corpusDir: string = process.env['CORPUS_DIR'] ?? join(root, '../shared/corpus');

/** Why some files get another verdict here. `when` matches the description of the difference. */
export interface KnownDifference {
  readonly when: RegExp;
  readonly why: string;
}

/** Separates differences with a known reason from the others, which are failures. */
export function withReasons(
  cases: number,
  differences: readonly CaseNote[],
  known: readonly KnownDifference[],
): Verdict {
  const failed: CaseNote[] = [];
  const notCovered: CaseNote[] = [];
  for (const difference of differences) {
    const reason = known.find(({ when }) => when.test(difference.why));
    if (reason === undefined) failed.push(difference);
    else notCovered.push({ case: difference.case, why: reason.why });
  }
  return { passed: cases - differences.length, failed, notCovered };
}

export const readIndex = <T>(dir: string, kind: string): readonly (readonly [file: string, verdict: T])[] =>
  Object.entries(JSON.parse(readFileSync(join(dir, `${kind}.json`), 'utf8')) as Record<string, T>);

/** Runs the `tocsin` command in the folder `cwd`, and returns what it printed. */
export async function runTocsin(args: readonly string[], cwd: string): Promise<string> {
  const program = [
    '--conditions=@tocsin/source',
    '--import',
    import.meta.resolve('tsx'),
    join(root, 'apps/cli/src/main.ts'),
  ];
  return new Promise((resolve, reject) => {
    // A bad file is reported by the exit code 1 and in the output.
    execFile(
      process.execPath,
      [...program, ...args],
      { cwd, maxBuffer: 256 * 1024 * 1024 },
      (error, output, errors) => {
        if (error === null || error.code === 1) resolve(output);
        else reject(new Error(`tocsin ${args[0] ?? ''} failed: ${errors}`, { cause: error }));
      },
    );
  });
}

/** Describes a difference between two verdicts on a file. Undefined if both accept it or both refuse it. */
export function differenceOf(
  file: string,
  program: string,
  theirs: { readonly isValid: boolean; readonly why?: string },
  ours: readonly string[] | undefined,
): CaseNote | undefined {
  if (ours === undefined) return { case: file, why: 'tocsin printed no verdict' };
  if (theirs.isValid === (ours.length === 0)) return undefined;
  return {
    case: file,
    why: theirs.isValid
      ? `accepted by ${program}, refused here: ${ours.join('; ')}`
      : `accepted here, refused by ${program}: ${theirs.why ?? ''}`,
  };
}
