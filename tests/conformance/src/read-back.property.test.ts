/** Whatever is written through the APIs of Grafana and Mimir is read back unchanged. */
import { grafanaSchemas } from '@tocsin/receivers';
import { readYaml } from '@tocsin/runtime';
import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { World } from '../../../libs/scheduler/service/src/testing/world.ts';
import { API, Client, forRuler, startRoutingApi, type Fields } from './read-back.ts';

const RUNS = { numRuns: 25 };

/** YAML and JavaScript give a meaning to these. */
const ODD = [
  'constructor',
  '__proto__',
  'toString',
  'null',
  'true',
  'no',
  '007',
  '1.10',
  '1e3',
  '~',
  'a: b',
  '#',
  'ü "x"',
  "it's",
  'a\\b',
  '$HOME',
];
const name = fc.oneof(fc.constantFrom(...ODD), fc.stringMatching(/^[a-z][\w-]{0,8}$/));
const text = fc.oneof(
  name,
  fc.constantFrom('', ' a ', 'a\n  b\n', '\t'),
  fc.string({ unit: 'grapheme', maxLength: 6 }),
);
const duration = fc.constantFrom('10s', '90s', '5m', '1h30m', '1d');
const some = <T>(item: fc.Arbitrary<T>, minLength = 0) => fc.array(item, { minLength, maxLength: 3 });
const mapOf = <T>(key: fc.Arbitrary<string>, value: fc.Arbitrary<T>) =>
  some(fc.tuple(key, value)).map((entries) => Object.fromEntries(entries));
const optional = (fields: Record<string, fc.Arbitrary<unknown>>): fc.Arbitrary<Fields> =>
  fc.record(fields, { requiredKeys: [] });
const joined = (...parts: fc.Arbitrary<Fields>[]): fc.Arbitrary<Fields> =>
  fc.tuple(...parts).map((all) => Object.fromEntries(all.flatMap((part) => Object.entries(part))));
const scalar = fc.oneof(text, fc.constantFrom(null, true, false, 0, -1.5, 1e21, 2 ** 53));
const anyJson = mapOf(name, fc.oneof(scalar, some(scalar), mapOf(name, scalar)));

const step = (refId: string, sources: readonly string[], ranges: readonly object[], model: Fields) =>
  joined(
    fc.record({
      refId: fc.constant(refId),
      datasourceUid: fc.constantFrom(...sources),
      relativeTimeRange: fc.constantFrom(...ranges),
      model: joined(
        anyJson,
        optional({ refId: fc.constantFrom(refId, 'Z'), intervalMs: fc.constant(15_000) }),
        fc.constant(model),
      ),
    }),
    optional({ queryType: fc.constantFrom('', 'instant') }),
  );
const RANGES = [
  { from: 600, to: 0 },
  { from: 86_400, to: 60 },
];
const rule = joined(
  fc.record({
    title: name,
    data: fc.tuple(
      step('A', ['main'], RANGES, { expr: 'up' }),
      step('B', ['__expr__', '-100'], [{ from: 0, to: 0 }, ...RANGES], {
        type: 'math',
        expression: '$A > 0',
      }),
    ),
  }),
  optional({ labels: mapOf(name, text), annotations: mapOf(name, text), isPaused: fc.boolean() }),
  fc.oneof(
    fc.record({
      record: joined(fc.constant({ metric: 'up:sum', from: 'A' }), optional({ target_datasource_uid: name })),
    }),
    joined(
      fc.constant({ condition: 'B' }),
      optional({
        for: duration,
        keep_firing_for: duration,
        noDataState: fc.constantFrom('NoData', 'Alerting', 'OK', 'KeepLast'),
        execErrState: fc.constantFrom('Error', 'Alerting', 'OK', 'KeepLast'),
        missingSeriesEvalsToResolve: fc.integer({ min: 1, max: 3 }),
        notification_settings: joined(
          fc.record({ receiver: name }),
          optional({
            group_by: some(name),
            group_wait: fc.constantFrom('0s', '45s'),
            group_interval: duration,
            repeat_interval: duration,
            mute_time_intervals: some(name),
            active_time_intervals: some(name),
          }),
        ),
      }),
    ),
  ),
);
const rules = fc.uniqueArray(rule, { minLength: 1, maxLength: 2, selector: ({ title }) => title });
const provenance = fc.constantFrom<Record<string, string>>({}, { 'x-disable-provenance': 'true' });
const inPath = encodeURIComponent;

describe('a scheduler', () => {
  let client: Client;
  beforeAll(async () => {
    client = new Client((await new World([]).start({}, { readDocument: readYaml })).http);
  });

  it('returns groups of the provisioning API', () =>
    fc.assert(
      fc.asyncProperty(name, rules, provenance, async (title, given, headers) => {
        const path = `${API}/folder/terraform/rule-groups/${inPath(title)}`;
        const group = { title, folderUid: 'terraform', interval: 60, rules: given };
        expect(await client.readBack(`PUT ${path}`, group, path, headers)).toEqual([]);
        await client.ask(`DELETE ${path}`);
      }),
      RUNS,
    ));

  it('returns single rules with the provenance of their last change, even if nothing else has changed', () =>
    fc.assert(
      fc.asyncProperty(rule, provenance, provenance, async (given, first, second) => {
        const path = `${API}/alert-rules/single`;
        const body = { ...given, uid: 'single', folderUID: 'single', ruleGroup: 'a' };
        await client.ask(`DELETE ${path}`);
        expect(await client.readBack(`POST ${API}/alert-rules`, body, path, first)).toEqual([]);
        const again = { ...body, provenance: Object.keys(second).length === 0 ? 'api' : '' };
        await client.ask(`PUT ${path}`, again, second);
        expect(JSON.parse((await client.ask(`GET ${path}`)).text)).toMatchObject({
          provenance: again.provenance,
        });
      }),
      { numRuns: 10 },
    ));

  it("returns groups of Grafana's ruler API", () =>
    fc.assert(
      fc.asyncProperty(name, duration, rules, async (title, interval, given) => {
        const folder = '/api/ruler/grafana/api/v1/rules/editor';
        const group = { name: title, interval, rules: given.map(forRuler) };
        expect(await client.readBack(`POST ${folder}`, group, `${folder}/${inPath(title)}`)).toEqual([]);
        await client.ask(`DELETE ${folder}`);
      }),
      RUNS,
    ));

  const texts = mapOf(
    fc.constantFrom('constructor', '__proto__', 'no', 'team'),
    text.filter((each) => !each.includes('{{')),
  );
  const prometheusGroup = joined(
    fc.record({
      name,
      rules: some(
        fc.oneof(
          joined(
            fc.record({ alert: name, expr: fc.constantFrom('up == 0', 'sum(\n  up\n)\n') }),
            optional({ for: duration, labels: texts, annotations: texts }),
          ),
          joined(fc.constant({ record: 'up:sum', expr: 'sum(up)' }), optional({ labels: texts })),
        ),
        1,
      ).map((all) =>
        all.filter(
          ({ alert, record }, index) =>
            index === all.findIndex((each) => (each['alert'] ?? each['record']) === (alert ?? record)),
        ),
      ),
    }),
    optional({ interval: duration, query_offset: duration, limit: fc.nat(9), labels: texts }),
  );

  it.each(['/prometheus/config/v1/rules', '/api/convert/prometheus/config/v1/rules'])(
    'returns groups of %s',
    (root) =>
      fc.assert(
        fc.asyncProperty(name, prometheusGroup, async (namespace, group) => {
          const path = `${root}/${inPath(namespace)}`;
          const headers = { 'x-grafana-alerting-datasource-uid': 'main' };
          expect(
            await client.readBack(
              `POST ${path}`,
              group,
              `${path}/${inPath(group['name'] as string)}`,
              headers,
            ),
          ).toEqual([]);
          await client.ask(`DELETE ${path}`);
        }),
        RUNS,
      ),
  );
});

describe('an alertmanager', () => {
  let client: Client;
  beforeAll(async () => {
    client = await startRoutingApi();
    await client.ask(`POST ${API}/mute-timings`, { name: 'nights' });
  });

  it.each([...grafanaSchemas])('returns contact points of the type %s', (type, { example, settings }) => {
    const rows = Object.entries(settings).filter(([setting]) => !(setting in example));
    const free = rows.filter(
      ([setting, row]) => row.type === 'text' && 'template' in row && !/url/i.test(setting),
    );
    const given = joined(
      fc.constant(example as Fields),
      optional(
        Object.fromEntries(free.map(([setting]) => [setting, text.filter((each) => !each.includes('{{'))])),
      ),
      optional({ of_a_newer_grafana: fc.boolean() }),
    );
    return fc.assert(
      fc.asyncProperty(name, fc.boolean(), given, async (title, disableResolveMessage, chosen) => {
        const path = `${API}/contact-points/point`;
        const point = { uid: 'point', name: title, type, disableResolveMessage, settings: chosen };
        await client.ask(`DELETE ${path}`);
        expect(await client.readBack(`POST ${API}/contact-points`, point, path)).toEqual([]);
      }),
      { numRuns: 2 },
    );
  });

  const timings = optional({
    group_by: fc.oneof(fc.constant(['...']), fc.uniqueArray(name, { maxLength: 3 })),
    group_wait: duration,
    group_interval: duration,
    repeat_interval: duration,
  });
  const matcher = fc.oneof(
    // Grafana removes the quotes around a value, too.
    fc.tuple(
      name,
      fc.constantFrom('=', '!='),
      text.filter((each) => !/^".*"$/s.test(each)),
    ),
    fc.tuple(name, fc.constantFrom('=~', '!~'), fc.constantFrom('a|b', '\\d+\\.x', '.*', '')),
  );
  const child = (routes: fc.Arbitrary<readonly Fields[]>) =>
    joined(
      timings,
      optional({
        receiver: fc.constantFrom('file', ''),
        object_matchers: some(matcher),
        continue: fc.boolean(),
        mute_time_intervals: fc.subarray(['nights']),
        active_time_intervals: fc.subarray(['nights']),
        routes,
      }),
    );

  it('returns policies', () =>
    fc.assert(
      fc.asyncProperty(timings, some(child(some(child(fc.constant([]))))), async (root, routes) => {
        const path = `${API}/policies`;
        expect(await client.readBack(`PUT ${path}`, { ...root, receiver: 'file', routes }, path)).toEqual([]);
      }),
      RUNS,
    ));

  const interval = optional({
    times: fc.subarray([
      { start_time: '00:00', end_time: '06:30' },
      { start_time: '22:00', end_time: '24:00' },
    ]),
    weekdays: fc.subarray(['monday:friday', 'Sunday']),
    days_of_month: fc.subarray(['1', '-3:-1']),
    months: fc.subarray(['1:3', 'december', '7']),
    years: fc.subarray(['2030', '2031:2035']),
    location: fc.constantFrom('', 'UTC', 'Europe/Berlin'),
  });

  it('returns mute timings and templates', () =>
    fc.assert(
      fc.asyncProperty(
        name.filter((each) => each !== 'nights'),
        some(interval),
        text,
        async (title, intervals, words) => {
          const timing = `${API}/mute-timings/${inPath(title)}`;
          expect(
            await client.readBack(
              `POST ${API}/mute-timings`,
              { name: title, time_intervals: intervals },
              timing,
            ),
          ).toEqual([]);
          const template = `${API}/templates/${inPath(title)}`;
          const body = { name: title, template: `${words.replaceAll('{', '')} {{ .Status }}\n` };
          expect(await client.readBack(`PUT ${template}`, body, template)).toEqual([]);
          for (const path of [timing, template]) await client.ask(`DELETE ${path}`);
        },
      ),
      { numRuns: 10 },
    ));

  it("returns configurations of Mimir's API", () =>
    fc.assert(
      fc.asyncProperty(text, mapOf(name, text), async (comment, files) => {
        const path = '/mimir/api/v1/alerts';
        const config = `# ${JSON.stringify(comment)}\nroute:   {receiver: file}\n\nreceivers: [{name: file}]`;
        const templates = Object.fromEntries(
          Object.entries(files).map(([file, words]) => [file, words.replaceAll('{', '')]),
        );
        expect(
          await client.readBack(
            `POST ${path}`,
            { alertmanager_config: config, template_files: templates },
            path,
          ),
        ).toEqual([]);
      }),
      { numRuns: 10 },
    ));
});
