// A workspace-local Nx plugin: every package gets the same targets, so that a package is nothing but
// package.json, tsconfig.json and src/.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const topOf = (root) => relative(root, '.');
const tsc = (root) => `node ${topOf(root)}/node_modules/typescript-native/bin/tsc -b`;
const oxlint = (root, paths) =>
  `oxlint -c ${topOf(root)}/.oxlintrc.json --type-aware --deny-warnings ${paths}`;
const testsIn = (root) => `vitest run ${root}/ --project 'unit*' --project e2e --passWithNoTests`;
const inPackage = (command) => ({ command, options: { cwd: '{projectRoot}' } });

function librarySuite(root) {
  return {
    build: inPackage(tsc(root)),
    lint: inPackage(oxlint(root, 'src')),
    test: { command: testsIn(root) },
  };
}

function appSuite(root, hasMain) {
  return {
    build: inPackage(tsc(root)),
    lint: inPackage(oxlint(root, 'src')),
    test: { command: testsIn(root) },
    ...(hasMain && {
      bundle: {
        ...inPackage('node ../../tools/bundle.mjs'),
        outputs: [`{workspaceRoot}/dist/${root}`],
      },
    }),
  };
}

function testSuite(root) {
  return {
    lint: inPackage(oxlint(root, '.')),
    test: {
      command: testsIn(root),
      ...(root === 'tests/e2e' && { dependsOn: [{ target: 'bundle', projects: ['tag:type:app'] }] }),
    },
  };
}

export const name = 'tocsin-targets';
export const createNodesV2 = [
  '{apps/*,libs/*,libs/*/*,tests/*,tools}/package.json',
  (files, _options, context) =>
    files.map((file) => {
      const root = dirname(file);
      const { name: packageName } = JSON.parse(readFileSync(join(context.workspaceRoot, file), 'utf8'));
      const isApp = root.startsWith('apps/');
      const hasMain = existsSync(join(context.workspaceRoot, root, 'src/main.ts'));
      const targets = isApp
        ? appSuite(root, hasMain)
        : root.startsWith('libs/') || root === 'tests/simulation'
          ? librarySuite(root)
          : testSuite(root);
      const project = { root, name: packageName, projectType: isApp ? 'application' : 'library', targets };
      return [file, { projects: { [root]: project } }];
    }),
];
