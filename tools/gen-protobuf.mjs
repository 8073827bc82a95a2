// Makes libs/shared/contracts/src/gen from proto/, with buf and protoc-gen-es. `npm run gen` runs it.
// The files are renamed to *.gen.ts, which our checks skip, and lose the comments that repeat the .proto files.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const outDir = join(root, 'libs/shared/contracts/src/gen');
const scratch = mkdtempSync(join(tmpdir(), 'tocsin-protobuf-'));
const plugin = {
  local: [process.execPath, 'node_modules/@bufbuild/protoc-gen-es/bin/protoc-gen-es'],
  opt: ['target=ts', 'import_extension=ts', 'erasable_syntax=true', 'elide_plugin_version=true'],
  out: scratch,
  strategy: 'all',
};
const template = JSON.stringify({ version: 'v2', plugins: [plugin] });
const buf = ['node_modules/@bufbuild/buf/bin/buf', 'generate', 'proto', '--template', template];

/** `upstream/nflog_pb.ts` becomes `upstream-nflog.gen.ts`, and `tocsin/model/v1/labels_pb.ts` `labels.gen.ts`. */
const nameOf = (path) => path.replace(/^.*?(upstream\/)?(\w+)_pb\.ts$/, '$1$2.gen.ts').replace('/', '-');

try {
  execFileSync(process.execPath, buf, { cwd: root, stdio: 'inherit', timeout: 300_000 });
  rmSync(outDir, { recursive: true, force: true });
  mkdirSync(outDir);
  for (const path of readdirSync(scratch, { recursive: true }).filter((name) => name.endsWith('.ts'))) {
    const code = readFileSync(join(scratch, path), 'utf8')
      .replaceAll(/^(?: *\/\*\*[^]*?\*\/|\/\/(?! @generated).*|)\n/gm, '')
      .replaceAll(/from "(\..*)"/g, (_, imported) => `from "./${nameOf(imported)}"`);
    writeFileSync(join(outDir, nameOf(path)), code);
  }
} finally {
  rmSync(scratch, { recursive: true });
}
