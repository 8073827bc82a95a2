/** Files that import each other in a circle can only be understood together. Imports of types count, too. */
import { dirname, join } from 'node:path';
import { alg, Graph } from '@dagrejs/graphlib';
import { importsOf, isCode, isTest, type Finding, type House } from './house.ts';

const FILES_MAX = 5;

export function circleFindings({ files }: House): readonly Finding[] {
  const graph = new Graph();
  for (const file of files.filter(
    ({ path }) => /^(?:apps|libs|tests\/simulation)\//.test(path) && isCode(path) && !isTest(path),
  ))
    for (const { specifier } of importsOf(file))
      if (specifier.startsWith('.')) graph.setEdge(file.path, join(dirname(file.path), specifier));
  return alg
    .findCycles(graph)
    .filter((circle) => circle.length > FILES_MAX)
    .map((circle) => {
      const [where = '', ...others] = circle.toSorted();
      return { where, what: `is in a circle of more than ${FILES_MAX} files, with ${others.join(', ')}` };
    });
}
