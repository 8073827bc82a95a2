/** Replays real configurations of the corpus against changed copies of themselves. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RecordedEpisode, Recording, RouteNode } from '@tocsin/alerting';
import {
  loadForReplay,
  replayChange,
  type ReplayConfiguration,
  type ReplayReport,
} from '@tocsin/alertmanager';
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

const load = (file: string, edit: Edit = (node) => node): Promise<ReplayConfiguration> =>
  loadForReplay({
    name: file,
    written: readFileSync(join(corpus, 'alertmanager', file), 'utf8'),
    readDocument: (...given) => edited(readYaml(...given), edit),
  });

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
  if (node.kind !== 'map' || added.kind !== 'map' || !/^\/route(\/routes)*$/.test(path)) return node;
  return { ...node, entries: [...node.entries.filter(({ key }) => key !== 'group_wait'), ...added.entries] };
};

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
    to: START + 2 * HOUR_MS,
    episodes,
    silences: [],
    knows: [],
    warnings: [],
  };
}

const compared = (before: ReplayConfiguration, after: ReplayConfiguration): Promise<ReplayReport> =>
  replayChange({
    before,
    after,
    recording: recordingOf(before),
    clock: nodeClock(),
    timers: nodeTimers(),
    warmUpMs: 0,
  });

describe.skipIf(files.length === 0)('a replay of real configurations', () => {
  it(
    'reports nothing if all receivers are renamed, and finds planted errors',
    { timeout: 300_000 },
    async () => {
      const wrong: string[] = [];
      let planted = 0;
      for (const file of files) {
        const before = await load(file);
        const same = await compared(before, await load(file, renamed));
        // Nobody can tell whether two masked secrets are equal.
        const isMasked = before.configuration.receivers.some(({ integrations }) =>
          JSON.stringify(integrations).includes('<secret>'),
        );
        const found = [
          ...same.differences.filter((kind) => kind !== 'unchecked' || !isMasked),
          ...same.warnings,
        ];
        if (found.length > 0)
          wrong.push(`${file}: renaming gives ${JSON.stringify([found, same.unchecked, same.moved])}`);

        const [notified] = same.receivers;
        if (notified === undefined) continue;
        planted++;
        const empty = await compared(
          before,
          await load(file, withoutIntegrations(notified.renamedFrom ?? '')),
        );
        if (!empty.differences.some((kind) => ['lost', 'moved', 'messages'].includes(kind)))
          wrong.push(`${file}: a receiver without integrations is not found`);
        const late = await compared(before, await load(file, waitingLong));
        if (late.lost.length === 0 || late.receivers.some(({ after }) => after.messages > 0))
          wrong.push(`${file}: group_wait: 30h is not found`);
      }
      expect(wrong).toEqual([]);
      expect(planted).toBeGreaterThan(files.length / 2);
    },
  );
});
