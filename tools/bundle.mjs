// Makes dist/apps/<name>/main.js of the app in the current folder: one ESM program that needs no
// node_modules, with its worker threads beside it. A worker is a file named *-worker.ts in a folder that
// the app uses; its code finds it with new URL('./x-worker.js', import.meta.url).
//
// Code that both need, and code that is only imported when asked for (the tracing SDK), is split off into
// chunks. Not minified: that made the start slower, and stack traces worthless.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { directImports } from './direct-imports.mjs';
import { inlineProtos } from './inline-protos.mjs';
import { writeLicenses } from './licenses.mjs';
import { revision } from './revision.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const app = basename(process.cwd());
const outdir = join(root, 'dist/apps', app);

const smallUndici = {
  name: 'small-undici',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^undici$/ }, () => ({ path: join(root, 'tools/undici.mjs') })),
};

// An import of node:http reads each of its exports, and one of them loads all that "fetch" needs.
const requiredBuiltins = {
  name: 'required-builtins',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^node:http$/ }, ({ kind, path }) =>
      kind === 'import-statement' ? { path, namespace: 'required' } : undefined,
    );
    onLoad({ filter: /.*/, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = require('${path}')`,
    }));
  },
};

const options = {
  bundle: true,
  platform: 'node',
  target: 'node20',
  format: 'esm',
  minify: false,
  conditions: ['@tocsin/source'],
  external: ['pg-native'],
  define: { TOCSIN_REVISION: JSON.stringify(revision()) },
  plugins: [requiredBuiltins, inlineProtos, directImports, smallUndici],
  logLevel: 'warning',
};

const { metafile } = await build({
  ...options,
  entryPoints: ['src/main.ts'],
  metafile: true,
  write: false,
  outdir,
});

rmSync(outdir, { recursive: true, force: true });
const bundled = await build({
  ...options,
  metafile: true,
  entryPoints: { main: 'src/main.ts', ...workersBeside(Object.keys(metafile.inputs)) },
  outdir,
  splitting: true,
  chunkNames: 'chunks/[name]-[hash]',
  sourcemap: true,
  sourcesContent: false,
  legalComments: 'linked',
  // CommonJS packages in the bundle call require for Node's own modules.
  banner: {
    js: "import{createRequire as __createRequire}from'node:module';const require=__createRequire(import.meta.url);",
  },
});

// V8 keeps the source in memory, with two bytes for each character if one of them is not ASCII. esbuild escapes such
// characters, except in comments, patterns and tagged templates.
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
const [main, { imports }] = Object.entries(bundled.metafile.outputs).find(
  ([, { entryPoint }]) => entryPoint === 'src/main.ts',
);
const chunks = imports.filter(({ external, kind }) => !external && kind === 'import-statement');
for (const file of [main, ...chunks.map(({ path }) => path)])
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/[\u0080-\uffff]/g, escaped));

const sources = Object.values(bundled.metafile.outputs).flatMap((output) => Object.keys(output.inputs));
const ofTests = sources.filter(
  (path) => !path.includes('node_modules') && /\btesting\/|\.test\.ts$/.test(path),
);
if (ofTests.length > 0) throw new Error(`The bundle contains support for tests: ${ofTests.join(', ')}`);

// Every alertmanager serves the console, and so does the gateway.
if (app === 'alertmanager' || app === 'gateway') {
  const { buildConsole } = await import('./console.mjs');
  sources.push(...(await buildConsole(join(outdir, 'console'))));
}
writeLicenses(outdir, `tocsin-${app}`, sources);

function workersBeside(inputs) {
  const folders = new Set(
    inputs.filter((input) => !input.includes('node_modules')).map((input) => dirname(resolve(input))),
  );
  const files = [...folders].flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
  return Object.fromEntries(
    files.filter((file) => file.endsWith('-worker.ts')).map((file) => [basename(file, '.ts'), file]),
  );
}
