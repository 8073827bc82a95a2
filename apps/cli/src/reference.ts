/** Generates the reference page of the commands (`npm run gen`). */
import type { FlagSpec, FlagSpecs } from './arguments.ts';
import { ownFlags, sharedFlags } from './command.ts';
import { allCommands, shortNames } from './commands.ts';
import { configFiles } from './config-file.ts';

export async function commandReference(): Promise<string> {
  return [
    '# Commands of tocsin',
    '',
    'Run `node dist/apps/cli/main.js COMMAND`. On this page it is called `tocsin`. Commands that also exist in amtool have the same arguments; [the differences](#differences-from-amtool) are listed at the end.',
    '',
    'The exit code is 0 for success, 1 if the server refused the request or is unreachable, or if a check failed, and 2 for wrong arguments. `replay` exits with 3 if it finds differences.',
    '',
    'Flags can come before or after the command. You can also set them permanently in a YAML file, with one `flag: value` per line. The first of these files that contains a flag wins:',
    '',
    ...configFiles('~').map((file) => `- \`${file}\``),
    '',
    '## Shared flags',
    '',
    'A command refuses words and flags that it does not use. Commands that call no alertmanager accept only some of these flags; `--help` lists them.',
    '',
    ...flagTable(sharedFlags),
    ...Object.entries(await allCommands()).flatMap(([name, command]) => {
      const own = ownFlags(command);
      const short = shortNames(name);
      return [
        '',
        `## tocsin ${name}`,
        '',
        `\`tocsin ${`${name} [flags] ${command.words ?? ''}`.trim()}\`: ${command.summary}.`,
        ...(short.length === 0
          ? []
          : ['', `Short: ${short.map((each) => `\`tocsin ${each}\``).join(', ')}.`]),
        ...(command.details === undefined ? [] : ['', command.details.join(' ')]),
        ...(Object.keys(own).length === 0 ? [] : ['', ...flagTable(own)]),
      ];
    }),
    '',
    '## Differences from amtool',
    '',
    ...DIFFERENCES.map((line) => `- ${line}`),
    '',
  ].join('\n');
}

const DIFFERENCES = [
  'Wrong arguments give exit code 2 instead of 1, and no request is sent.',
  'If the first word contains `=` or `~` but is not a valid matcher, it is an error. amtool uses it as the name of an alert, so that the silence matches nothing.',
  '`silence expire` continues if it fails for one of several IDs. `silence import` returns exit code 1 if a silence was refused.',
  '`check-config` reports all errors as `file:line:column`, including missing files. `-o json` also works here and for `config routes`.',
  '`cluster show` begins like that of amtool and then lists the members. In JSON, what only Tocsin knows about them has the key `tocsin`.',
  '`config show -o extended` shows versions. amtool 0.25 shows memory addresses instead.',
  '`--within` also accepts days.',
  '`template render` includes the default templates.',
  'The version check runs in parallel to the command, and only warns about other versions of Tocsin.',
  'Control characters in texts are shown as `\\n` or `\\x1b`, except in JSON.',
];

const flagTable = (specs: FlagSpecs): readonly string[] => [
  '| Flag | Default | Meaning |',
  '| --- | --- | --- |',
  ...Object.entries(specs)
    .filter(([, spec]) => spec.isHidden !== true)
    .map(([name, spec]) => `| ${namesOf(name, spec)} | ${defaultOf(spec)} | ${meaningOf(spec)} |`),
];

const namesOf = (name: string, { short, aliases = [], type }: FlagSpec): string =>
  [
    ...(short === undefined ? [] : [`-${short}`]),
    ...[name, ...aliases].map((each) => `--${each}${type === 'boolean' ? '' : '='}`),
  ]
    .map((each) => `\`${each}\``)
    .join(', ');

const defaultOf = (spec: FlagSpec): string =>
  spec.isRequired === true
    ? 'required'
    : spec.default === undefined || spec.default === ''
      ? ''
      : `\`${spec.default}\``;

const meaningOf = ({ doc, values, isList }: FlagSpec): string =>
  `${doc}${values === undefined ? '' : `; one of ${values.map((value) => `\`${value}\``).join(', ')}`}${isList === true ? '; repeatable' : ''}`
    .replaceAll('|', '\\|')
    .replaceAll('{{', '`{{')
    .replaceAll('}}', '}}`');
