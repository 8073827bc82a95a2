/** Every setting of every receiver with every value that people write by mistake, or on purpose in YAML's odder forms. */
import { integrationSchemas, isTextRow, type SettingRow, type SettingRows } from '@tocsin/receivers';
import { least } from './cases.ts';
import { configurationOf, raw } from './request-case.ts';

const PLAIN =
  'yes Off TRUE ~ 0x10 0o7 +5 1e3 1_000 .inf 1:30 2026-01-01 "yes" 5m 1h30m 30 1d 1.5h 0 0s 5m30 http://a.test ' +
  'ftp://a http:// a.test HTTP://A http://a:x http://[::1] //a /a http://a/%zz a@b.test a:25 [::1]:25 -100123456789';
const VALUES: readonly unknown[] = [
  ...['', null, 'x', 0, 1, -1, 1.5, true, [], ['a'], [1], {}, { a: 'b' }, { a: 1 }, { a: ['b'] }, [{}]],
  ...[...PLAIN.split(' '), "'{{ .X }}'", '5 m'].map(raw),
];

interface OddFile {
  /** `slack.fields.title = "x"` */
  readonly what: string;
  readonly text: string;
}

export const oddFiles = (): readonly OddFile[] =>
  Object.entries(least).flatMap(([integration, config]) => {
    const file = (what: string, changed: object): OddFile => ({
      what: `${integration}.${what}`,
      text: configurationOf({ id: 'one', integration, config: { ...config, ...changed } }),
    });
    const rows: SettingRows = integrationSchemas.get(integration)?.settings ?? {};
    return [
      ...Object.keys(config).map((name) => file(`${name} left out`, { [name]: undefined })),
      ...Object.entries(rows).flatMap(([name, row]) => [
        ...VALUES.map((value) => file(`${name} = ${JSON.stringify(value)}`, { [name]: value })),
        ...innerOf(row).flatMap(([inner, entry]) =>
          VALUES.map((value) =>
            file(`${name}.${inner} = ${JSON.stringify(value)}`, { [name]: [{ ...entry, [inner]: value }] }),
          ),
        ),
      ]),
    ];
  });

/** Names within the objects of a list, each with an entry that is good without it. */
function innerOf(row: SettingRow): readonly (readonly [name: string, entry: object])[] {
  if (row.type !== 'objects') return [];
  const needed = Object.entries(row.fields).filter(([, field]) => isTextRow(field) && field.isRequired);
  const entry = Object.fromEntries([...needed.map(([name]) => [name, 'x']), ['name', 'n'], ['type', 'team']]);
  const good = Object.fromEntries(Object.entries(entry).filter(([name]) => name in row.fields));
  return Object.keys(row.fields).map((name) => [name, good] as const);
}
