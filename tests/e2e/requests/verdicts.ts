/** What amtool and our own command say of the same configuration files. */
import { programs, type Stage } from '../support/processes.ts';

/** Why a file is refused; undefined: it is taken. */
interface Verdicts {
  readonly theirs: string | undefined;
  readonly ours: string | undefined;
}

interface Checked {
  readonly errors: readonly { readonly path: string; readonly message: string }[];
}

/** In the order of `texts`. */
export async function judgeBoth(stage: Stage, texts: readonly string[]): Promise<readonly Verdicts[]> {
  const files = texts.map((text, index) => stage.file(`check-${index}.yml`, text));
  const [theirs, ours] = await Promise.all([
    stage.call(programs.amtool, ['check-config', ...files]),
    stage.tocsin('check-config', '--output=json', ...files),
  ]);
  const output = theirs.output.split(/^Checking '/m);
  const checked = JSON.parse(ours.out) as readonly Checked[];
  return files.map((file, index) => {
    // It does not survive every file.
    const verdict = output.find((text) => text.startsWith(`${file}'`)) ?? 'FAILED: (no word)';
    const errors = checked[index]?.errors ?? [];
    return {
      theirs: /FAILED: ([\s\S]*)/.exec(verdict)?.[1]?.trim(),
      ours: errors.map(({ path, message }) => `${path}: ${message}`).join('; ') || undefined,
    };
  });
}

/** A configuration that works there does not start here. */
export const refusesMore = ({ theirs, ours }: Verdicts): boolean =>
  theirs === undefined && ours !== undefined;
