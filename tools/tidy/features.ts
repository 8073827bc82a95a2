/**
 * Keeps the features of the alertmanager apart. A feature is a folder with a `feature.ts`. A few files put the features
 * together, and may import everything. All other code is common, and lies below the features. Imports of types count, too.
 */
import { dirname, join, relative } from 'node:path';
import { alg, Graph } from '@dagrejs/graphlib';
import { importsOf, isCode, isTest, type Finding, type House } from './house.ts';

export const FEATURES_ROOT = 'libs/alertmanager/features/src';
const ASSEMBLY: ReadonlySet<string> = new Set([
  'alertmanager.ts',
  'features.ts',
  'http-api.ts',
  'index.ts',
  'testing',
]);

/** Returns the folder or file directly below the root. */
const partOf = (path: string): string => relative(FEATURES_ROOT, path).split('/')[0] ?? '';

export function featureFindings({ files }: House): readonly Finding[] {
  const sources = files.filter(
    ({ path }) => path.startsWith(`${FEATURES_ROOT}/`) && isCode(path) && !isTest(path),
  );
  const paths = new Set(sources.map(({ path }) => path));
  const isFeature = (part: string): boolean => paths.has(`${FEATURES_ROOT}/${part}/feature.ts`);
  const graph = new Graph();
  const findings: Finding[] = [];
  for (const file of sources) {
    const from = partOf(file.path);
    if (ASSEMBLY.has(from)) continue;
    for (const { line, specifier } of importsOf(file)) {
      const target = join(dirname(file.path), specifier);
      const to = partOf(target);
      if (!specifier.startsWith('.') || to === from) continue;
      graph.setEdge(from, to);
      const where = `${file.path}:${line}`;
      if (ASSEMBLY.has(to) || (isFeature(to) && !isFeature(from)))
        findings.push({ where, what: `imports ${to}, which is above it; take what it needs as an argument` });
      else if (isFeature(to) && target !== `${FEATURES_ROOT}/${to}/index.ts`)
        findings.push({ where, what: `imports ${specifier}; use only the index.ts of another feature` });
    }
  }
  for (const circle of alg.findCycles(graph))
    findings.push({
      where: FEATURES_ROOT,
      what: `${circle.toSorted().join(', ')} import each other; move what they share to common/`,
    });
  return findings;
}
