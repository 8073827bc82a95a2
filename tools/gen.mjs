// npm run gen [-- --check]: everything that is printed from declarations. --check writes the same, and fails
// when that changed a file: somebody forgot to run it.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const isCheck = process.argv.includes('--check');
const outputs = [
  'libs/shared/contracts/src/gen',
  'libs/receivers/src/integrations',
  'libs/receivers/src/integrations/grafana',
  'deploy/helm/tocsin/files/mixin',
  'deploy/kubernetes/base',
  'deploy/mixin',
  'docs/reference',
  'docs/reference/integrations',
  'examples/shop',
];

const hashes = () =>
  new Map(
    outputs
      .filter((folder) => existsSync(join(root, folder)))
      .flatMap((folder) =>
        readdirSync(join(root, folder), { withFileTypes: true })
          .filter((entry) => entry.isFile())
          .map(({ name }) => `${folder}/${name}`),
      )
      .map((path) => [
        path,
        createHash('sha256')
          .update(readFileSync(join(root, path)))
          .digest('hex'),
      ]),
  );

const before = hashes();
run('tools/gen-protobuf.mjs');
run('tools/gen-integrations.mjs');
run('tools/run.mjs', 'tools/gen/mixin.ts');
run('tools/run.mjs', 'tools/gen/shop-week.ts');
// This needs Helm, so the system tests check it.
if (!isCheck) run('tools/gen-kubernetes.mjs');
run('tools/run.mjs', 'tools/gen/reference.ts');
const changed = [...hashes()].filter(([path, hash]) => before.get(path) !== hash).map(([path]) => path);
for (const path of changed) console.log(`changed: ${path}`);
if (changed.length === 0) console.log('Generated files are as their sources say.');
else if (isCheck) {
  console.error('Generated files were out of date; run npm run gen and commit what it changes.');
  process.exit(1);
}

function run(...args) {
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
