// ESLint does one job here: who may import whom (docs: the layers). Every other rule is oxlint's
// (.oxlintrc.json). Tests are left out: they may use what they need; the house test in tools/tidy reads them.
import nx from '@nx/eslint-plugin';
import parser from '@typescript-eslint/parser';

const below = {
  kernel: ['layer:kernel'],
  contract: ['layer:kernel', 'layer:contract'],
  domain: ['layer:kernel', 'layer:domain', 'layer:endpoint'],
  endpoint: ['layer:kernel'],
  client: ['layer:kernel', 'layer:domain'],
  service: ['layer:kernel', 'layer:contract', 'layer:domain', 'layer:endpoint', 'layer:client'],
  api: ['layer:kernel', 'layer:contract', 'layer:domain', 'layer:endpoint', 'layer:service', 'layer:api'],
  // From the layer `api`, code for the browser imports only types.
  browser: ['layer:kernel', 'layer:domain', 'layer:endpoint', 'layer:api', 'layer:browser'],
  adapter: ['layer:kernel', 'layer:contract', 'layer:domain', 'layer:service', 'layer:adapter'],
  app: [
    'layer:kernel',
    'layer:contract',
    'layer:domain',
    'layer:endpoint',
    'layer:client',
    'layer:service',
    'layer:api',
    // The command line prints the first screen with the pure functions of the console.
    'layer:browser',
    'layer:adapter',
  ],
  test: [
    'layer:kernel',
    'layer:contract',
    'layer:domain',
    'layer:endpoint',
    'layer:client',
    'layer:service',
    'layer:api',
    'layer:browser',
    'layer:adapter',
    'layer:test',
  ],
};

// What code may use that has to run in the simulator, and in a browser.
const packages = {
  kernel: ['@noble/hashes', '@noble/hashes/*', '@bufbuild/protobuf', '@bufbuild/protobuf/*'],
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
          depConstraints: Object.entries(below).map(([layer, onlyDependOnLibsWithTags]) => ({
            sourceTag: `layer:${layer}`,
            onlyDependOnLibsWithTags,
            ...(packages[layer] && { allowedExternalImports: packages[layer] }),
          })),
        },
      ],
    },
  },
];
