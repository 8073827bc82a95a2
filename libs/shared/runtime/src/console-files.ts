/** Reads the files of the console, which `tools/bundle.mjs` has put beside the program. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Returns an empty map if the program runs from its sources. */
export function readConsoleFiles(folder: URL): ReadonlyMap<string, Uint8Array> {
  const path = fileURLToPath(folder);
  if (!existsSync(path)) return new Map();
  const names = readdirSync(path, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  return new Map(
    names.map(({ name, parentPath }) => {
      const file = join(parentPath, name);
      return [file.slice(path.length).replaceAll('\\', '/'), readFileSync(file)];
    }),
  );
}
