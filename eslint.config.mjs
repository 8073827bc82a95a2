// ESLint does one job here: who may import whom. Each package has two tags, a scope for its product and a layer, and
// tools/boundaries.json lists what each tag may import. Tests are checked by tools/tidy. Every other rule is oxlint's.
import { readFileSync } from 'node:fs';
import nx from '@nx/eslint-plugin';
import parser from '@typescript-eslint/parser';

const boundaries = JSON.parse(readFileSync(new URL('tools/boundaries.json', import.meta.url), 'utf8'));

// What code may use that has to run in the simulator, and in a browser.
const packages = {
  kernel: ['@noble/hashes', '@noble/hashes/*'],
  contract: ['@bufbuild/protobuf', '@bufbuild/protobuf/*'],
  domain: ['re2js', '@prometheus-io/lezer-promql'],
  endpoint: ['valibot', '@valibot/to-json-schema'],
  client: [],
  service: [],
  api: [],
};

export default [
  { ignores: ['**/dist/**', '**/out-tsc/**', '**/*.gen.ts', '**/*.test.ts'] },
  {
    files: ['**/*.ts', '**/*.tsx'],
    languageOptions: { parser },
    linterOptions: { reportUnusedDisableDirectives: 'off' },
    plugins: { '@nx': nx },
    rules: {
      '@nx/enforce-module-boundaries': [
        'error',
        {
          enforceBuildableLibDependency: true,
          banTransitiveDependencies: true,
          allow: [],
          depConstraints: Object.entries(boundaries).flatMap(([kind, table]) =>
            Object.entries(table).map(([name, allowed]) => ({
              sourceTag: `${kind}:${name}`,
              onlyDependOnLibsWithTags: allowed.map((each) => `${kind}:${each}`),
              ...(kind === 'layer' && packages[name] && { allowedExternalImports: packages[name] }),
            })),
          ),
        },
      ],
    },
  },
];
