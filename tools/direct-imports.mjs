// An esbuild plugin: what is imported from a lib comes from the file that has it, not through the lib's
// index.ts. esbuild splits code by what a file reaches, used or not, and an index reaches its whole lib:
// each command of tocsin would load everything.
import { existsSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');

export const directImports = {
  name: 'direct-imports',
  async setup({ onLoad }) {
    const { references } = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8'));
    const libs = references
      .map(({ path }) => path)
      .filter((path) => path.startsWith('./libs/') && existsSync(join(root, path, 'src/index.ts')));
    const nameOf = (lib) => JSON.parse(readFileSync(join(root, lib, 'package.json'), 'utf8')).name;
    const places = new Map(
      await Promise.all(libs.map(async (lib) => [nameOf(lib), await exportsOf(join(lib, 'src'))])),
    );
    onLoad({ filter: /\/(?:apps|libs)(?:\/[^/]+){1,2}\/src\/.*\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      const contents = source.replace(
        /^(import|export) \{([^}]*)\} from '(@tocsin\/[\w-]+)';/gm,
        (statement, kind, names, lib) => {
          const lines = names
            .split(',')
            .map((name) => name.trim())
            .filter((name) => name !== '' && !name.startsWith('type '))
            .map((name) => {
              const [theirs, ours = theirs] = name.split(' as ');
              const { file, own } = places.get(lib)?.get(theirs) ?? { file: lib, own: theirs };
              return `${kind} { ${own} as ${ours} } from '${file}';`;
            });
          // As many lines as before, for the source map.
          return lines.join(' ') + '\n'.repeat(statement.split('\n').length - 1);
        },
      );
      return { contents, loader: 'ts' };
    });
  },
};

/** Where each value that `folder`/index.ts exports is, and its own name there. */
async function exportsOf(folder) {
  const index = await readFile(join(root, folder, 'index.ts'), 'utf8');
  const places = new Map();
  const whole = [];
  for (const [, names, path] of index.matchAll(/^export (\*|\{[^}]*\}) from '\.\/(.*)';$/gm)) {
    const file = join(root, folder, path);
    if (names === '*') whole.push(file);
    for (const name of names.replace(/[*{}]/g, '').split(',')) {
      const [own, theirs = own] = name.trim().split(' as ');
      places.set(theirs, { file, own });
    }
  }
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: whole,
    metafile: true,
    write: false,
    outdir: 'dist',
    format: 'esm',
    logLevel: 'warning',
  });
  for (const { entryPoint, exports } of Object.values(metafile.outputs))
    for (const own of exports) places.set(own, { file: join(root, entryPoint), own });
  return places;
}
