/** Notification templates: every definition must be rendered as by `amtool template render`. */
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '@tocsin/kernel';
import { DEFAULT_TEMPLATE_SET, notificationValue } from '@tocsin/templates';
import { NOTIFICATION } from '../../../../tools/fuzz/templates/data.ts';
import type { CaseNote, ConformanceSet, Verdict } from '../conformance-set.ts';
import { corpusDir, readIndex, withReasons, type KnownDifference } from '../corpus.ts';
import { NOW, readNotification } from '../template-data.ts';

const known: readonly KnownDifference[] = [
  {
    when: /amtool: .*function "\w+" not defined/s,
    why: 'The installed amtool is older than a function of the template.',
  },
  {
    when: /amtool: .*template \\"[\w.]+\\" not defined/s,
    why: 'The template uses a default template. The server loads these, amtool does not.',
  },
];

const SHOWN_MAX = 300;

export const set: ConformanceSet = {
  area: 'corpus',
  name: 'templates',
  folder: corpusDir,
  async run(dir): Promise<Verdict> {
    const folder = await mkdtemp(join(tmpdir(), 'corpus-templates-'));
    const data = join(folder, 'data.json');
    await writeFile(data, JSON.stringify(NOTIFICATION));
    const differences: CaseNote[] = [];
    let cases = 0;
    try {
      for (const [file] of readIndex(dir, 'templates')) {
        const path = join(dir, 'templates', file);
        const text = await readFile(path, 'utf8');
        const found = text.matchAll(/\{\{-?\s*define\s+"([^"]+)"/g);
        const names = [...new Set([...found].map(([, name = '']) => name))];
        cases += names.length;
        const compare = async (some: readonly string[]): Promise<void> => {
          const calls = some.map((name) => `{{ template ${JSON.stringify(name)} . }}`).join('\n');
          const theirs = await renderedByAmtool(path, calls, data);
          const ours = renderedHere(file, text, calls);
          if (theirs.output !== undefined && theirs.output === ours.output) return;
          // Only the definitions that differ are listed.
          if (some.length > 1) for (const name of some) await compare([name]);
          else if (theirs.output !== ours.output)
            differences.push({ case: `${file} ${some.join()}`, why: describe(theirs, ours) });
        };
        await compare(names);
      }
    } finally {
      await rm(folder, { recursive: true });
    }
    return withReasons(cases, differences, known);
  },
};

interface Rendered {
  /** Undefined if the template failed. */
  readonly output?: string;
  readonly error?: string;
}

/** The texts from where they begin to differ. */
function describe(theirs: Rendered, ours: Rendered): string {
  const texts = [theirs.output ?? theirs.error ?? '', ours.output ?? ours.error ?? ''] as const;
  let from = 0;
  while (from < texts[0].length && texts[0][from] === texts[1][from]) from++;
  const [amtool, tocsin] = texts.map((text) => JSON.stringify(text.slice(from, from + SHOWN_MAX)));
  return `amtool: ${amtool ?? ''}; here: ${tocsin ?? ''}`;
}

const renderedByAmtool = (file: string, text: string, data: string): Promise<Rendered> =>
  new Promise((resolve) => {
    const flags = { glob: file, text, data };
    execFile(
      'amtool',
      ['template', 'render', ...Object.entries(flags).map(([name, value]) => `--template.${name}=${value}`)],
      { env: { ...process.env, TZ: 'UTC' } },
      (error, output, errors) => resolve(error === null ? { output } : { error: errors }),
    );
  });

function renderedHere(file: string, text: string, call: string): Rendered {
  try {
    const template = DEFAULT_TEMPLATE_SET.add(file, text).compile('', call);
    return { output: template.execute(notificationValue(readNotification(NOTIFICATION)), { now: NOW }) };
  } catch (cause) {
    return { error: messageOf(cause) };
  }
}
