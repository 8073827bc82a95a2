/** Checks the Dockerfile for what Docker or our programs would refuse. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { validate as validateDockerfile } from 'dockerfile-utils';
import { describe, expect, it } from 'vitest';
import { rootDir } from '../tidy/house.ts';
import { read, commandErrors } from './command-lines.contract.ts';

describe('the Dockerfile', () => {
  const text = read('deploy/Dockerfile');

  it('is one, copies files that are there, and starts a program with flags that it has', () => {
    expect(validateDockerfile(text).map(({ message }) => message)).toEqual([]);
    expect(validateDockerfile('FROM a\nCOPPY a b\n')).toHaveLength(1);
    const copied = [...text.matchAll(/^COPY (?!--from)(?:--\S+ )?(.*) \S+$/gm)].flatMap(([, from = '']) =>
      from.split(' '),
    );
    expect(copied.filter((path) => !existsSync(join(rootDir, path)))).toEqual([]);
    const words = JSON.parse(/CMD (\[.*\])\n$/.exec(text)?.[1] ?? '[]') as string[];
    const variables = [...text.matchAll(/\b(TOCSIN_\w+)=/g)].map(([, name = '']) => name);
    expect(commandErrors({ where: 'CMD', words, variables })).toEqual([]);
  });
});
