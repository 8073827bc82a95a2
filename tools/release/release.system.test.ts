import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { condaProgram, hasCondaPrograms } from '../conda-programs.mjs';
import { rootDir } from '../tidy/house.ts';

it.skipIf(!hasCondaPrograms())('has workflows that actionlint accepts', () => {
  const files = ['ci', 'docs', 'nightly', 'release'].map((name) => `.github/workflows/${name}.yml`);
  expect(spawnSync(condaProgram('actionlint'), files, { cwd: rootDir, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '',
  });
});
