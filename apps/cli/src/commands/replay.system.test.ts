/** Replays real configurations of the corpus against changed copies of themselves. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Configuration, RouteNode } from '@tocsin/alertmanager-config';
import {
  replayedAlertmanager,
  loadForReplay,
  replayChange,
  type ReplayConfiguration,
  type ReplayReport,
  type RecordedEpisode,
  type Recording,
} from '@tocsin/alertmanager-features';
import { AppError } from '@tocsin/kernel';
import { LabelSet, type Matcher } from '@tocsin/model';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import { documentOf, isNull, type DocNode } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';

const corpus = process.env['CORPUS_DIR'] ?? join(import.meta.dirname, '../../../../../shared/corpus');
const index = join(corpus, 'alertmanager.json');
const verdicts = existsSync(index)
  ? (JSON.parse(readFileSync(index, 'utf8')) as Record<string, { readonly amtool: boolean }>)
  : {};
const files = Object.keys(verdicts).filter((file) => verdicts[file]?.amtool);

const START = Date.UTC(2026, 10, 3, 10);
const HOUR_MS = 3_600_000;
/** Leaves with the same keys above them are changed in this many places. All of them take some minutes. */
const LEAVES_PER_PATH = Number(process.env['LEAVES_PER_PATH'] ?? 1);

type MapEntry = Extract<DocNode, { kind: 'map' }>['entries'][number];

/** Gets each node with the keys that lead to it. */
type Edit = (node: DocNode, path: string) => DocNode;

function edited(node: DocNode, edit: Edit, path = ''): DocNode {
  if (node.kind === 'scalar') return edit(node, path);
  if (node.kind === 'list')
    return edit({ ...node, items: node.items.map((item) => edited(item, edit, path)) }, path);
  const entries = node.entries.map((each) => ({
    ...each,
    value: edited(each.value, edit, `${path}/${each.key}`),
  }));
  return edit({ ...node, entries }, path);
}

const documents = new Map<string, DocNode>();

function load(file: string, edit: Edit = (node) => node): Promise<ReplayConfiguration> {
  const written = readFileSync(join(corpus, 'alertmanager', file), 'utf8');
  const original = documents.get(file) ?? readYaml(written, { areMergesInOrder: true });
  documents.set(file, original);
  const document = edited(original, edit);
  return loadForReplay({ name: file, written, readDocument: () => document });
}

const renamed: Edit = (node, path) =>
  node.kind === 'scalar' &&
  node.text !== '' &&
  !isNull(node) &&
  /^\/receivers\/name$|^\/route(\/routes)*\/receiver$/.test(path)
    ? { ...node, text: `new ${node.text}` }
    : node;

const withoutIntegrations =
  (receiver: string): Edit =>
  (node, path) => {
    if (node.kind !== 'map' || path !== '/receivers') return node;
    const entries = node.entries.filter(
      ({ key, value }) => key === 'name' && value.kind === 'scalar' && value.text === receiver,
    );
    return entries.length === 0 ? node : { ...node, entries };
  };

const waitingLong: Edit = (node, path) => {
  const added = documentOf({ group_wait: '30h' });
  if (node.kind !== 'map' || added.kind !== 'map' || !isRoute(path)) return node;
  return { ...node, entries: [...node.entries.filter(({ key }) => key !== 'group_wait'), ...added.entries] };
};

const isRoute = (path: string): boolean => /^\/route(\/routes)*$/.test(path);
const entriesOf = (value: object): readonly MapEntry[] => {
  const node = documentOf(value);
  return node.kind === 'map' ? node.entries : [];
};
const withDefaults = (node: DocNode, defaults: readonly MapEntry[]): DocNode =>
  node.kind === 'map'
    ? {
        ...node,
        entries: [
          ...node.entries,
          ...defaults.filter(({ key }) => !node.entries.some((each) => each.key === key)),
        ],
      }
    : node;

/** Copies the options of each route into its children. */
function handedDown(route: DocNode): DocNode {
  if (route.kind !== 'map') return route;
  const options = route.entries.filter(({ key }) => /^(group_|repeat_|receiver)/.test(key));
  const entries = route.entries.map(({ value, ...entry }) => ({
    ...entry,
    value:
      entry.key === 'routes' && value.kind === 'list'
        ? { ...value, items: value.items.map((child) => handedDown(withDefaults(child, options))) }
        : value,
  }));
  return { ...route, entries };
}

/** Writes the same configuration with other names, in another order, with its defaults and with an unused receiver. */
const rewritten: Edit = (node, path) => {
  if (path === '/route')
    return handedDown(withDefaults(node, entriesOf({ group_wait: '30s', repeat_interval: '240m' })));
  if (isRoute(path)) return withDefaults(node, entriesOf({ continue: false }));
  if (path.endsWith('/webhook_configs'))
    return withDefaults(node, entriesOf({ send_resolved: true, timeout: '0s' }));
  if (path.endsWith('/http_config'))
    return withDefaults(node, entriesOf({ tls_config: { insecure_skip_verify: false } }));
  if (node.kind === 'scalar' && /time_intervals(\/name)?$/.test(path) && !isNull(node))
    return { ...node, text: `new ${node.text}` };
  if (
    node.kind !== 'list' ||
    path.endsWith('/routes') ||
    !/^\/(receivers$|route|inhibit_rules|\w*time_intervals)/.test(path)
  )
    return renamed(node, path);
  const unused = documentOf({ name: 'nobody uses this', webhook_configs: [{ url: 'http://example.com' }] });
  return { ...node, items: [...node.items.toReversed(), ...(path === '/receivers' ? [unused] : [])] };
};

const OTHER_VALUES: readonly (readonly [RegExp, string])[] = [
  [/^(true|yes)$/i, 'false'],
  [/^(false|no)$/i, 'true'],
  [/^\d\d:\d\d$/, '11:11'],
  [/^(?=\d)/, '1'],
  [/^[a-z]+day(:.*)?$/i, 'wednesday'],
  [/^[A-Z]\w+\/\w+$/, 'Asia/Kathmandu'],
  [/\w(?=\W*$)/, '$&1'],
];

/** Leaves out the depth of routes, and keys that users choose. */
const kindOf = (path: string): string =>
  path.replace(/(\/routes)+/, '/routes').replace(/(match|match_re|details|headers)\/.*/, '$1');

/** Changes or removes the leaf with this number. */
function mutated(wanted: number, isRemoved: boolean): Edit {
  let count = 0;
  const gone = documentOf('');
  return (node) => {
    if (node.kind === 'list') return { ...node, items: node.items.filter((item) => item !== gone) };
    if (node.kind === 'map') return { ...node, entries: node.entries.filter(({ value }) => value !== gone) };
    if (count++ !== wanted) return node;
    const [pattern = /$/, text = 'x'] = OTHER_VALUES.find(([each]) => each.test(node.text)) ?? [];
    return isRemoved ? gone : { ...node, text: node.text.replace(pattern, text) };
  };
}

/** What the alertmanager runs, with each name replaced by what it stands for. */
function effectiveText({
  inhibitRules,
  receivers,
  resolveTimeoutMs,
  route,
  templates,
  timeIntervals,
}: Configuration): string {
  const specsOf = (names: readonly string[]): unknown =>
    names.map((name) => timeIntervals.find((each) => each.name === name)?.specs);
  const treeOf = (node: RouteNode): unknown => {
    const { integrations = [] } = receivers.find(({ name }) => name === node.receiver) ?? {};
    const isSending = integrations.length > 0 && node.routes.every(({ matchers }) => matchers.length > 0);
    const options = [
      [
        node.groupBy === 'all' || [...node.groupBy],
        node.groupWaitMs,
        node.groupIntervalMs,
        node.repeatIntervalMs,
      ],
      [specsOf(node.muteTimeIntervals), specsOf(node.activeTimeIntervals), integrations],
    ];
    return [node.matchers.map(String), node.continue, isSending && options, node.routes.map(treeOf)];
  };
  const rules = new Set(
    inhibitRules.map((rule) => [rule.sourceMatchers, rule.targetMatchers, rule.equal].join(' ')),
  );
  return JSON.stringify([treeOf(route), [...rules], resolveTimeoutMs, templates]);
}

const valueFor = (matcher: Matcher): string =>
  [matcher.value, ...(matcher.value.match(/[\w-]+/g) ?? []), 'x', ''].find((value) =>
    matcher.matches(value),
  ) ?? '';

/** Returns labels for an alert at each route. */
function alertsOf(
  { matchers, routes }: RouteNode,
  above: Readonly<Record<string, string>>,
): readonly LabelSet[] {
  const labels = { ...above, ...Object.fromEntries(matchers.map((each) => [each.name, valueFor(each)])) };
  return [
    LabelSet.fromObject(labels).filter((_, value) => value !== ''),
    ...routes.flatMap((route) => alertsOf(route, labels)),
  ];
}

function recordingOf({ configuration }: ReplayConfiguration): Recording {
  const alerts = new Map(
    alertsOf(configuration.route, { alertname: 'Example', origin: 'replay' }).map((each) => [
      each.fingerprint,
      each,
    ]),
  );
  const episodes = [...alerts.values()].map((labels): RecordedEpisode => ({
    labels,
    startsAt: START,
    endsAt: START + HOUR_MS,
  }));
  return {
    source: 'routes',
    from: START,
    to: START,
    episodes,
    silences: [],
    knows: [],
    warnings: [],
  };
}

const compared = (
  before: ReplayConfiguration,
  after: ReplayConfiguration,
  lengthMs = 2 * HOUR_MS,
): Promise<ReplayReport> =>
  replayChange({
    alertmanager: replayedAlertmanager,
    before,
    after,
    recording: { ...recordingOf(before), to: START + lengthMs },
    clock: nodeClock(),
    timers: nodeTimers(),
    warmUpMs: 0,
  });

describe.skipIf(files.length === 0)('a replay of real configurations', () => {
  it('reports nothing for a harmless rewrite, and finds planted errors', { timeout: 300_000 }, async () => {
    const wrong: string[] = [];
    let planted = 0;
    for (const file of files) {
      const before = await load(file);
      const same = await compared(before, await load(file, rewritten));
      // Nobody can tell whether two masked secrets are equal.
      const isMasked = before.configuration.receivers.some(({ integrations }) =>
        JSON.stringify(integrations).includes('<secret>'),
      );
      const found = [
        ...same.differences.filter((kind) => kind !== 'unchecked' || !isMasked),
        ...same.warnings.filter((warning) => !warning.startsWith('No file matches')),
      ];
      if (found.length > 0)
        wrong.push(`${file}: the rewrite gives ${JSON.stringify([found, same.unchecked, same.moved])}`);

      const [notified] = same.receivers;
      if (notified === undefined) continue;
      planted++;
      const empty = await compared(before, await load(file, withoutIntegrations(notified.renamedFrom ?? '')));
      if (!empty.differences.some((kind) => ['lost', 'moved', 'messages'].includes(kind)))
        wrong.push(`${file}: a receiver without integrations is not found`);
      const late = await compared(before, await load(file, waitingLong));
      if (late.lost.length === 0 || late.receivers.some(({ after }) => after.messages > 0))
        wrong.push(`${file}: group_wait: 30h is not found`);
    }
    expect(wrong).toEqual([]);
    expect(planted).toBeGreaterThan(files.length / 2);
  });

  it(
    'reports a changed or removed leaf exactly if the effective configuration differs',
    { timeout: 900_000 },
    async () => {
      const wrong: string[] = [];
      const tried = new Map<string, number>();
      let effective = 0;
      const sizeOf = (file: string): number => statSync(join(corpus, 'alertmanager', file)).size;
      for (const file of files.toSorted((left, right) => sizeOf(left) - sizeOf(right))) {
        const paths: string[] = [];
        const before = await load(
          file,
          (node, path) => (node.kind === 'scalar' && paths.push(kindOf(path)), node),
        );
        // A masked secret is always unchecked, which would hide everything else.
        if (JSON.stringify(before.configuration.receivers).includes('<secret>')) continue;
        for (const [leaf, path] of paths.entries()) {
          tried.set(path, (tried.get(path) ?? 0) + 1);
          if ((tried.get(path) ?? 0) > LEAVES_PER_PATH) continue;
          for (const isRemoved of [false, true]) {
            const after = await load(file, mutated(leaf, isRemoved)).catch((error: unknown) => {
              if (!(error instanceof AppError)) throw error;
            });
            if (after === undefined) continue;
            const isEffective = effectiveText(before.configuration) !== effectiveText(after.configuration);
            const { differences, unchecked } = await compared(before, after, 60_000);
            if (isEffective) effective++;
            if (isEffective !== differences.length > 0)
              wrong.push(
                `${file}: ${isRemoved ? 'removing' : 'changing'} leaf ${leaf}, ${path}: ${JSON.stringify([differences, unchecked])}`,
              );
          }
        }
      }
      expect(wrong).toEqual([]);
      expect(effective).toBeGreaterThan(100);
    },
  );
});
