import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { scenarios } from '../scenarios/scenarios.ts';
import { mutants } from './mutants.ts';

const git = (cwd: string, ...args: readonly string[]): string =>
  String(execFileSync('git', args, { cwd })).trim();
const root = git(import.meta.dirname, 'rev-parse', '--show-toplevel');
const paths = git(root, 'ls-files', 'libs').split('\n');

// The bugs are only planted at night, so this tells the author of a change at once if one no longer fits the code.
it.each(mutants)('can plant the bug that $bug', ({ file, replace, scenario }) => {
  const texts = paths
    .filter((path) => path.endsWith(`/${file}`))
    .map((path) => readFileSync(join(root, path), 'utf8'));
  expect(texts.map((text) => text.split(replace).length - 1)).toEqual([1]);
  expect(scenarios.map(({ name }) => name)).toContain(scenario);
});

it('breaks each of the lines 2 to 10 of the guarantee', () => {
  const lines = mutants.map(({ claim }) => Number(claim.split(' ')[1]));
  expect(new Set(lines)).toEqual(new Set([2, 3, 4, 5, 6, 7, 8, 9, 10]));
});
