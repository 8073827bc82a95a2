/**
 * The house itself: what a linter can't see, or can be told to skip. Reads every tracked file; guards only
 * what would make the product wrong if it slipped.
 */
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { circleFindings } from './circles.ts';
import { deadExportFindings } from './dead-exports.ts';
import { deadFileFindings, focusedTestFindings } from './dead-files.ts';
import {
  citationFindings,
  dependencyPageFindings,
  designFindings,
  linkFindings,
  traceFindings,
} from './documents.ts';
import { featureFindings, FEATURES_ROOT } from './features.ts';
import { packagesOf, readHouse, rootDir, type Finding, type House } from './house.ts';
import { dependencyFindings, layerFindings, scopeFindings } from './layers.ts';
import { purityFindings } from './purity.ts';
import { sizeFindings } from './size.ts';

const house = readHouse();
const show = (findings: readonly Finding[]): readonly string[] =>
  findings.map(({ where, what }) => `${where}: ${what}`);

function registryHosts(): readonly string[] {
  const args = ['config', 'get', 'registry'];
  const { host } = new URL(
    execFileSync('npm', args, { cwd: rootDir, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim(),
  );
  // Everybody's registry may be named; a mirror of one machine may not.
  return host === 'registry.npmjs.org' ? [] : [host];
}

describe('this repository', () => {
  it('imports downwards only, and nothing that a package does not declare', () =>
    expect(show(layerFindings(house))).toEqual([]));
  it('keeps the products apart', () => expect(show(scopeFindings(house))).toEqual([]));
  it('tests the core of the alertmanager without its features', () =>
    expect(
      house.files
        .filter(
          ({ path, text }) =>
            path.startsWith('libs/alertmanager/core/') && text.includes("'@tocsin/alertmanager-features"),
        )
        .map(({ path }) => path),
    ).toEqual([]));
  it('has no circle of imports with more than five files', () =>
    expect(show(circleFindings(house))).toEqual([]));
  it('keeps the features of the alertmanager apart', () => expect(show(featureFindings(house))).toEqual([]));
  it.each(['escalation', 'flap-damping'])(
    'lets %s be deleted with its line in the list of features',
    (name) => {
      const args = ['grep', '-l', String.raw`'\.\.*/${name}/`, '--', FEATURES_ROOT, ':!*.test.ts'];
      const importers = execFileSync('git', args, { cwd: rootDir, encoding: 'utf8' });
      expect(importers).toBe(`${FEATURES_ROOT}/features.ts\n`);
    },
  );
  it('takes time, chance and the world through seams below the adapters', () =>
    expect(show(purityFindings(house))).toEqual([]));
  it('hides each npm package in one lib that uses it', () =>
    expect(show(dependencyFindings(house))).toEqual([]));
  it('keeps each library within its budget of lines', () => expect(show(sizeFindings(house))).toEqual([]));
  it('has no dead files', () => expect(show(deadFileFindings(house))).toEqual([]));
  it('exports only what another file imports', () => expect(show(deadExportFindings(house))).toEqual([]));
  it('has no test that shuts the others up', () => expect(show(focusedTestFindings(house))).toEqual([]));
  it('has no broken link in its documents', () => expect(show(linkFindings(house))).toEqual([]));
  it('cites only pages and sections that exist', () => expect(show(citationFindings(house))).toEqual([]));
  it('has a few short design pages and decisions', () => expect(show(designFindings(house))).toEqual([]));
  it('names no path and no registry of one machine', () =>
    expect(show(traceFindings(house, registryHosts()))).toEqual([]));
  it('gives a reason for each dependency', () => expect(show(dependencyPageFindings(house))).toEqual([]));
});

/** A house of a few packages with the given files besides. */
function plant(files: Readonly<Record<string, string>>): House {
  const manifest = (
    name: string,
    scope: string,
    layer: string,
    dependencies: Readonly<Record<string, string>> = {},
  ): string =>
    JSON.stringify({
      name,
      dependencies,
      exports: { '.': { '@tocsin/source': './src/index.ts' } },
      nx: { tags: [`scope:${scope}`, `layer:${layer}`] },
    });
  const all = Object.entries({
    'libs/shared/model/package.json': manifest('@tocsin/model', 'shared', 'domain', { re2js: '1' }),
    'libs/shared/runtime/package.json': manifest('@tocsin/runtime', 'shared', 'adapter'),
    'libs/scheduler/service/package.json': manifest('@tocsin/scheduler-service', 'scheduler', 'service'),
    'libs/alertmanager/core/package.json': manifest('@tocsin/alertmanager-core', 'alertmanager', 'service'),
    'libs/receivers/package.json': manifest('@tocsin/receivers', 'receivers', 'service'),
    'libs/shared/model/src/index.ts': 'export { RE2JS } from "re2js";',
    ...files,
  }).map(([path, text]) => ({ path, text }));
  return { files: all, packages: packagesOf(all) };
}

describe('the rules find what is planted', () => {
  it.each([
    ["import { a } from '@tocsin/runtime';", 'layer domain must not import @tocsin/runtime of layer adapter'],
    [
      "export * from '@tocsin/scheduler-service';",
      'layer domain must not import @tocsin/scheduler-service of layer service',
    ],
    ["const a = await import('node:fs');", 'layer domain must not import node:fs; take a seam'],
    ["import pg from 'pg';", 'imports pg, which libs/shared/model/package.json does not declare'],
    [
      "import { a } from '../../runtime/src/a.ts';",
      'imports ../../runtime/src/a.ts, which is outside its package; import the package by name',
    ],
  ])('layers: %s', (text, what) => {
    expect(layerFindings(plant({ 'libs/shared/model/src/a.ts': text }))).toEqual([
      { where: 'libs/shared/model/src/a.ts:1', what },
    ]);
  });

  it.each([
    [5, 0],
    [6, 1],
  ])('circles: %i files that import types of each other give %i findings', (length, findings) => {
    const files = Array.from({ length }, (_, index) => [
      `libs/shared/model/src/f${index}.ts`,
      `import type { A } from './f${(index + 1) % length}.ts';`,
    ]);
    expect(circleFindings(plant(Object.fromEntries(files)))).toHaveLength(findings);
  });

  it.each([
    ['a/x.ts', '../b/index.ts', []],
    ['a/x.ts', '../common/x.ts', []],
    ['features.ts', './b/x.ts', []],
    ['a/x.test.ts', '../b/x.ts', []],
    ['a/x.ts', '../b/x.ts', ['use only the index.ts']],
    ['a/x.ts', '../features.ts', ['imports features.ts, which is above it']],
    ['http/x.ts', '../b/index.ts', ['imports b, which is above it']],
    ['feature.ts', './b/index.ts', ['imports b, which is above it']],
    ['c/x.ts', '../b/index.ts', ['b, c import each other']],
    ['c/x.ts', '../a/index.ts', ['a, b, c import each other']],
  ])('features: %s imports %s, which gives %j', (path, specifier, expected) => {
    const files = Object.entries({
      'a/feature.ts': "import '../b/index.ts';",
      'b/feature.ts': "import '../c/index.ts';",
      'c/feature.ts': '',
      [path]: `import type { A } from '${specifier}';`,
    }).map(([name, text]) => [`${FEATURES_ROOT}/${name}`, text]);
    expect(featureFindings(plant(Object.fromEntries(files))).map(({ what }) => what)).toEqual(
      expected.map((text): unknown => expect.stringContaining(text)),
    );
  });

  it.each([
    ['libs/alertmanager/core/src/a.ts', '@tocsin/scheduler-service', 1],
    ['libs/scheduler/service/src/a.test.ts', '@tocsin/alertmanager-core', 1],
    ['libs/receivers/src/a.ts', '@tocsin/alertmanager-core', 1],
    ['libs/shared/runtime/src/a.ts', '@tocsin/receivers', 1],
    ['libs/alertmanager/core/src/a.ts', '@tocsin/receivers', 0],
    ['libs/scheduler/service/src/a.ts', '@tocsin/model', 0],
  ])('products: if %s imports %s, there are %i findings', (path, name, findings) => {
    expect(scopeFindings(plant({ [path]: `import '${name}';` }))).toHaveLength(findings);
  });

  it('layers: what is allowed is not found', () => {
    expect(
      layerFindings(
        plant({
          'libs/shared/runtime/src/a.ts':
            "import 'node:fs'; import { x } from '@tocsin/model'; import './b.ts';",
          'libs/shared/model/src/a.ts': "import { RE2JS } from 're2js/x'; import './b.ts';",
          'libs/shared/model/src/a.test.ts': "import 'node:fs'; import 'vitest';",
        }),
      ),
    ).toEqual([]);
  });

  it.each([
    'const a = Date.now();',
    'const a = new Date();',
    'const a = Math.random();',
    'const a = performance.now();',
    'setTimeout(run, 1);',
    'const run = setImmediate;',
    'const a = process.env;',
    'const a = x.localeCompare(y);',
    'const a = x.toLocaleString();',
    'const a = new Date(5).getHours();',
    'const a = AbortSignal.timeout(5);',
    'const a = new WeakRef(x);',
    'const a: WeakRef<object> = x;',
    'const a = Buffer.from(x);',
    'console.log(1);',
    'const a = names.toSorted();',
  ])('purity: %s', (text) => {
    const at = (path: string): readonly Finding[] => purityFindings(plant({ [path]: text }));
    expect(at('libs/shared/model/src/a.ts')).toHaveLength(1);
    expect(at('libs/scheduler/service/src/a.ts')).toHaveLength(1);
    expect(at('libs/shared/runtime/src/a.ts')).toEqual([]);
    expect(at('libs/shared/model/src/a.test.ts')).toEqual([]);
  });

  it('purity: comments, texts, fields and parameters of such names are innocent', () => {
    const text =
      "// Date.now()\nconst a = { process: 'Date.now', fetch(process: string) { return this.fetch(process.length); } }; new Date(5).getUTCHours();";
    expect(
      purityFindings(plant({ 'libs/shared/model/src/a.ts': text.replace('process.length', 'x') })),
    ).toEqual([]);
  });

  it('dependencies: two homes, and none that is used', () => {
    const manifest = JSON.stringify({
      name: '@tocsin/storage',
      dependencies: { re2js: '1' },
      nx: { tags: ['scope:shared', 'layer:adapter'] },
    });
    expect(
      dependencyFindings(plant({ 'libs/shared/storage/package.json': manifest })).map(({ what }) => what),
    ).toEqual([
      're2js already belongs to libs/shared/model; one lib hides it',
      'declares re2js and never imports it',
    ]);
  });

  it('dead files: only what an entry reaches is alive', () => {
    const files = {
      'libs/shared/model/src/index.ts': "export * from './a.ts';",
      'libs/shared/model/src/a.ts': "new URL('./b.js', import.meta.url);",
      'libs/shared/model/src/b.ts': '',
      'libs/shared/model/src/dead.ts': "import './deader.ts';",
      'libs/shared/model/src/deader.ts': '',
      'libs/shared/model/src/only-tested.test.ts': "import './fixture.ts';",
      'libs/shared/model/src/fixture.ts': '',
      'apps/x/src/main.ts': '',
    };
    expect(deadFileFindings(plant(files)).map(({ where }) => where)).toEqual([
      'libs/shared/model/src/dead.ts',
      'libs/shared/model/src/deader.ts',
    ]);
  });

  it('dead exports: follows imports through re-exports', () => {
    const files = {
      'libs/shared/model/src/index.ts': "export * from './a.ts'; export { b, unusedB } from './b.ts';",
      'libs/shared/model/src/a.ts':
        'export const a = 1; export const unusedA = 2; const inner = 3; export { inner };',
      'libs/shared/model/src/b.ts': 'export const b = 1; export interface unusedB {}',
      'libs/shared/model/src/c.ts': 'export const c = 1; export const d = 1; export const unusedC = 1;',
      'libs/shared/runtime/src/a.ts': "import { a as other, b } from '@tocsin/model';",
      'libs/shared/model/src/d.ts': "(await import('./c.ts')).c; const { d: e } = await import('./c.ts');",
    };
    expect(deadExportFindings(plant(files)).map(({ where, what }) => `${where} ${what}`)).toEqual([
      'libs/shared/model/src/index.ts:1 exports unusedB, which no other file imports',
      'libs/shared/model/src/a.ts:1 exports unusedA, which no other file imports',
      'libs/shared/model/src/a.ts:1 exports inner, which no other file imports',
      'libs/shared/model/src/b.ts:1 exports unusedB, which no other file imports',
      'libs/shared/model/src/c.ts:1 exports unusedC, which no other file imports',
    ]);
  });

  it('focused tests', () => {
    const text =
      "it.only('a', run); describe.only('b', run); test.skip('c', run); fdescribe('d', run); test.receiver.only('e'); set.only('f'); bench.only.answer();";
    expect(focusedTestFindings(plant({ 'libs/shared/model/src/a.test.ts': text }))).toHaveLength(3);
  });

  it('links: files, folders and anchors', () => {
    const text =
      '# A b-c!\n[ok](../README.md) [ok](#a-b-c) [ok](https://x.y/z) [ok](../libs/shared/model) `[code](nowhere)`\n[bad](none.md) [bad](#none) [bad](../../out.md)';
    const found = linkFindings(plant({ 'notes/a.md': text, 'README.md': '' }));
    expect(found.map(({ where, what }) => `${where} ${what}`)).toEqual([
      'notes/a.md:3 none.md leads nowhere',
      'notes/a.md:3 #none: no heading makes #none',
      'notes/a.md:3 ../../out.md leads out of the repository',
    ]);
  });

  it('citations: a missing page and a missing section', () => {
    // Put together, so that this file cites nothing itself.
    const pages = ['tests', 'conformance', 'spec'].join('/');
    const text = `// ${pages}/gossip.md 2.1, ${pages}/gossip.md\n// 2.9 and ${pages}/chat.md 1`;
    const found = citationFindings(
      plant({ 'libs/shared/model/src/a.ts': text, [`${pages}/gossip.md`]: '## 2. Members\n### 2.1 Names\n' }),
    );
    expect(found.map(({ what }) => what)).toEqual([
      `cites ${pages}/gossip.md 2.9, and the page has no such section`,
      `cites ${pages}/chat.md, which does not exist`,
    ]);
  });

  it('design: too many pages, words or decisions, and a page without a picture', () => {
    const picture = '```text\n──▶\n```\n';
    const pages = (folder: string, count: number, text: string): Record<string, string> =>
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`docs/${folder}/${index}.md`, text]));
    const found = (files: Record<string, string>): readonly string[] => show(designFindings(plant(files)));
    const full = {
      ...pages('design', 10, picture + 'a '.repeat(1_499)),
      ...pages('design/decisions', 30, ''),
    };
    expect(found(full)).toEqual([]);
    expect(found({ ...pages('design', 11, picture), ...pages('design/decisions', 31, '') })).toEqual([
      'docs/design: has 11 pages, and at most 10 are allowed',
      'docs/design/decisions: has 31 decisions, and at most 30 are allowed',
    ]);
    expect(found(pages('design', 1, 'a '.repeat(1_501)))).toEqual([
      expect.stringContaining('has 1501 words'),
      expect.stringContaining('has no picture'),
    ]);
  });

  it('traces of one machine', () => {
    const text = ['see "/', 'home/ada/x" and /srv/ok and https://mirror.corp/x'].join('');
    expect(traceFindings(plant({ 'a.md': text }), ['mirror.corp'])).toHaveLength(2);
  });

  it.each([
    [299, ['raise it']],
    [300, []],
    [500, []],
    [501, ['lower it']],
  ])('size: 300 lines of product with a budget of %i give %j', (budget, advice) => {
    const paths = ['a.ts', 'a.css', 'b.tsx', 'a.test.ts', 'a.gen.ts', 'testing/a.ts'];
    const files = Object.fromEntries(
      paths.map((path) => [`libs/shared/runtime/src/${path}`, '\n'.repeat(100)]),
    );
    expect(sizeFindings(plant(files), { 'libs/shared/runtime': budget }).map(({ what }) => what)).toEqual(
      advice.map((text): unknown => expect.stringContaining(text)),
    );
  });

  it('the page of dependencies: a missing row and a row too many', () => {
    const page = '| Package | Why |\n| --- | --- |\n| `left-pad` | none |\n';
    expect(
      dependencyPageFindings(plant({ 'docs/reference/dependencies.md': page })).map(({ what }) => what),
    ).toEqual([
      're2js has no row in docs/reference/dependencies.md',
      'left-pad is not a dependency any more',
    ]);
  });
});
