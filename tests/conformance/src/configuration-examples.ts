/** Configurations for the tests of the rendered configuration. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfiguration, type Configuration } from '@tocsin/alertmanager-config';
import type { MatcherMode } from '@tocsin/model';
import { readYaml } from '@tocsin/runtime';
import fc from 'fast-check';
import { conformanceDir } from './sets.ts';

export const load = (text: string, mode: MatcherMode = 'fallback'): Configuration =>
  loadConfiguration(readYaml(text), text, { mode });

/** JSON that is also YAML, which allows no control characters, and in which U+0085 is a line break. */
export const asYaml = (value: unknown): string =>
  JSON.stringify(value).replaceAll(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

// Text that a YAML reader could take for something else, or fold, strip or refuse.
export const text = fc.oneof(
  fc.string({ unit: 'grapheme', minLength: 1, maxLength: 10 }),
  fc
    .array(
      fc.constantFrom(
        ' ',
        '-',
        ':',
        '#',
        '"',
        "'",
        '\n',
        '\t',
        '\\',
        '|',
        '>',
        '%',
        '@',
        '`',
        '{',
        '[',
        ',',
        '&',
        '*',
        '!',
        '?',
        'a',
        '1',
        '.',
        'é',
        '😀',
        '\u0085',
        '\u2028',
        '\ufeff',
        '\u00a0',
        '\0',
        '\u007f',
      ),
      {
        minLength: 1,
        maxLength: 8,
      },
    )
    .map((characters) => characters.join('')),
  fc.constantFrom(
    'yes',
    'No',
    'null',
    '~',
    '0x1',
    '1e3',
    '1_0',
    '12:30',
    '007',
    '.inf',
    '<<',
    '=',
    '2024-01-01',
    '-',
    '...',
    '---',
    '5m',
    '<secret>',
  ),
);
export const quoteClassic = (value: string): string =>
  `"${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"')}"`;

const configFolders = ['alertmanager/configs', 'alertmanager/routing/configs'].map((folder) =>
  join(conformanceDir, folder),
);

export const files = configFolders.flatMap((folder) =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.yml'))
    .map((name) => join(folder, name)),
);
