/** Every field that the other programs describe is honoured, harmless or reported. */
import { documentOf, jsonOf, type DocNode } from '@tocsin/settings';
import { expect, it } from 'vitest';
import { fieldsThatAre, judgeFields, reportsOn, type Format } from './field-judge.ts';
import { publishedDocuments } from './published-fields.ts';

/** These have no effect, and people get a warning. */
const REPORTED: Readonly<Record<Format, readonly string[]>> = {
  rules: ['notifier_headers'],
  alertmanager: [],
  provisioning: [
    ...['inhibitionRules', 'resetPolicies', 'deleteContactPoints', 'deleteMuteTimes', 'deleteTemplates'],
    ...['deleteInhibitionRules', 'hide', 'resolution', 'uploadImage'],
  ],
  datasources: [
    ...['enableSecureSocksProxy', 'queryTimeout', 'azureCredentials', 'maxSeries', 'includeFrozen'],
    ...['serverless', 'timescaledb', 'allowCleartextPasswords'],
  ],
};
const FORMATS = Object.keys(REPORTED) as readonly Format[];

it.each(FORMATS)('no published field of the format "%s" is dropped without a word', async (format) => {
  const verdicts = await judgeFields(format, publishedDocuments[format]);
  expect(fieldsThatAre('dropped', verdicts)).toEqual([]);
  const reported = fieldsThatAre('reported', verdicts).map((name) => /(\w+)( \(.*)?$/.exec(name)?.[1]);
  expect(new Set(reported)).toEqual(new Set(REPORTED[format]));
  // Many of the recorded examples of Alertmanager are invalid on purpose.
  if (format !== 'alertmanager') expect(fieldsThatAre('refused', verdicts)).toEqual([]);
});

const UNKNOWN = documentOf({ surprise: 'a' });
/** Users choose the keys of these maps, or they are harmless as a whole. */
const FREE =
  /^(labels|annotations|match|match_re|datasource|sql|correlations|exemplarTraceIdDestinations|azureCredentials|(delete(?!Rules)|inhibition)\w+)$/;

/** Returns a copy of the document for each of its maps, in which this map has an unknown field. */
function withUnknownField(node: DocNode): readonly DocNode[] {
  if (node.kind === 'scalar' || UNKNOWN.kind !== 'map') return [];
  if (node.kind === 'list') {
    const [first, ...rest] = node.items;
    return first === undefined
      ? []
      : withUnknownField(first).map((item) => ({ ...node, items: [item, ...rest] }));
  }
  const inner = node.entries.flatMap((entry, index) =>
    (FREE.test(entry.key) ? [] : withUnknownField(entry.value)).map((value) => ({
      ...node,
      entries: node.entries.with(index, { ...entry, value }),
    })),
  );
  return [{ ...node, entries: [...node.entries, ...UNKNOWN.entries] }, ...inner];
}

it.each<readonly [Format, number]>([
  ['rules', 1],
  ['provisioning', 4],
  ['datasources', 1],
])('an unknown field in any map of the format "%s" is reported', async (format, count) => {
  for (const document of publishedDocuments[format].slice(0, count).flatMap(withUnknownField))
    expect(await reportsOn(format, document), JSON.stringify(jsonOf(document))).toContain('"surprise"');
});
