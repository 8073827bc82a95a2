// Builds libs/console for browsers. As a program, it updates the console in dist without the rest of the
// alertmanager: node tools/console.mjs
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { build, defaultClientConditions } from 'vite';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');

/**
 * Each file also exists compressed, so that the alertmanager never compresses anything. Returns the paths of
 * the sources that were used.
 */
export async function buildConsole(outDir) {
  const { output } = await build({
    root: join(root, 'libs/console'),
    configFile: false,
    logLevel: 'warn',
    // Links are relative, because the route prefix is only known when the page is served.
    base: './',
    resolve: { conditions: ['@tocsin/source', ...defaultClientConditions] },
    build: {
      outDir,
      emptyOutDir: true,
      target: 'es2022',
      modulePreload: { polyfill: false },
      assetsInlineLimit: 0,
      rolldownOptions: {
        // Libraries mark their code for servers that render React.
        onwarn: (warning, warn) => warning.code === 'MODULE_LEVEL_DIRECTIVE' || warn(warning),
      },
    },
  });
  const assets = join(outDir, 'assets');
  for (const name of readdirSync(assets).filter((each) => /\.(?:js|css)$/.test(each))) {
    const bytes = readFileSync(join(assets, name));
    writeFileSync(join(assets, `${name}.br`), brotliCompressSync(bytes));
    writeFileSync(join(assets, `${name}.gz`), gzipSync(bytes, { level: 9 }));
  }
  return output.flatMap(({ moduleIds = [] }) => moduleIds);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [built, copy] = ['alertmanager', 'gateway'].map((app) => join(root, 'dist/apps', app, 'console'));
  await buildConsole(built);
  rmSync(copy, { recursive: true, force: true });
  cpSync(built, copy, { recursive: true });
}
