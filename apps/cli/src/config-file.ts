/**
 * Default values for flags, in YAML: `alertmanager.url: http://…`. Tocsin's own
 * files come first, then amtool's, those of the user before those of the machine; the first that has
 * a key wins.
 */
import { AppError } from '@tocsin/kernel';
import { Field, DocumentErrors } from '@tocsin/settings';
import { CommandFailure, type CommandDeps } from './command.ts';

export function configFiles(home: string): readonly string[] {
  const folders = ['tocsin/config.yml', 'amtool/config.yml', 'prometheus/amtool.yml'];
  return folders.flatMap((file) => [...(home === '' ? [] : [`${home}/.config/${file}`]), `/etc/${file}`]);
}

/** Former flags of amtool. */
const LEGACY: ReadonlyMap<string, string> = new Map([['comment_required', 'require-comment']]);

/** Values by the long name of the flag. Unknown keys may belong to other versions and are ignored. */
export async function configuredFlags(
  deps: Pick<CommandDeps, 'files' | 'home'>,
): Promise<ReadonlyMap<string, string>> {
  const flags = new Map<string, string>();
  for (const file of configFiles(deps.home)) {
    for (const [key, value] of await readFlags(file, deps)) {
      const name = LEGACY.get(key) ?? key;
      if (!flags.has(name)) flags.set(name, value);
    }
  }
  return flags;
}

async function readFlags(
  file: string,
  { files }: Pick<CommandDeps, 'files'>,
): Promise<readonly (readonly [string, string])[]> {
  try {
    const text = await files.readText(file);
    // Load the parser only if there is a file.
    const { readYaml } = await import('./lazy/yaml.ts');
    const errors = new DocumentErrors();
    const entries = Field.root(readYaml(text), errors).entries() ?? [];
    const flags = entries.map(([key, value]) => [key, value.string() ?? ''] as const);
    errors.throwIfAny();
    return flags;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // A folder that we may not read is no reason to fail.
    if (error.code === 'not-found' || error.code === 'permission') return [];
    throw new CommandFailure(`${file}: ${error.message}`, { cause: error });
  }
}
