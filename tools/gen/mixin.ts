/** Renders `deploy/mixin/src` as rule files and Grafana dashboards, also for the Helm chart. Run by `npm run gen`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checks } from '@tocsin/doctor';
import { parse, stringify } from 'yaml';

interface Alert {
  readonly alert: string;
  readonly severity: 'critical' | 'warning';
  readonly for?: string;
  readonly expr: string;
  readonly summary: string;
  readonly description: string;
}

interface Panel {
  readonly title: string;
  readonly description: string;
  readonly type?: 'stat';
  readonly redFrom?: number;
  /** The ID of a unit in Grafana. */
  readonly unit?: string;
  /** Expressions by their legend. */
  readonly queries: Readonly<Record<string, string>>;
}

interface Dashboard {
  readonly title: string;
  readonly description: string;
  readonly rows: Readonly<Record<string, readonly Panel[]>>;
}

const deploy = join(import.meta.dirname, '../../deploy');
const GRID_WIDTH = 24;
const datasource = { type: 'prometheus', uid: '${datasource}' };
/** The chart finds these matchers by their beginning, and adapts them to the release. */
const jobs = {
  $alertmanagers: 'job="tocsin-alertmanager"',
  $receivers: 'job="tocsin-receivers"',
  $schedulers: 'job="tocsin-scheduler"',
  $gateways: 'job="tocsin-gateway"',
  $services: 'job=~"tocsin-(alertmanager|receivers|scheduler|gateway)"',
};
const notices = Object.entries(checks).flatMap(([name, { severity }]) => (severity === 'notice' ? name : []));

/** Replaces the `$names` of an expression. `more` is added to each matcher on `job`. */
const expand = (expr: string, more = ''): string =>
  Object.entries(jobs)
    .reduce((text, [name, matcher]) => text.replaceAll(name, matcher + more), expr.trim())
    .replaceAll('$notices', notices.join('|'));

const ruleOf = ({ alert, severity, for: pending, expr, summary, description }: Alert): object => ({
  alert,
  expr: expand(expr),
  for: pending,
  labels: { severity },
  annotations: { summary, description, runbook_url: `docs/runbooks/${alert}.md` },
});

const queryOf = (expr: string): string => expand(expr, ', namespace=~"$namespace"');

function panelOf({ title, description, type, redFrom, unit = 'short', queries }: Panel): object {
  const isStat = type === 'stat';
  const steps =
    redFrom === undefined
      ? [{ color: 'blue', value: null }]
      : [
          { color: 'green', value: null },
          { color: 'red', value: redFrom },
        ];
  // Many graphs leave out series that are 0, so an empty one is good news.
  const look = isStat
    ? { thresholds: { mode: 'absolute', steps } }
    : { min: 0, noValue: 'None', custom: { fillOpacity: 10 } };
  return {
    type: type ?? 'timeseries',
    title,
    description,
    datasource,
    fieldConfig: { defaults: { unit, ...look }, overrides: [] },
    options: isStat ? { reduceOptions: { calcs: ['lastNotNull'] } } : { tooltip: { mode: 'multi' } },
    targets: Object.entries(queries).map(([legendFormat, expr], index) => ({
      refId: String.fromCharCode('A'.charCodeAt(0) + index),
      expr: queryOf(expr),
      legendFormat,
      instant: isStat,
      range: !isStat,
    })),
  };
}

function dashboardOf(name: string, { title, description, rows }: Dashboard): object {
  const panels: object[] = [];
  let y = 0;
  for (const [heading, row] of Object.entries(rows)) {
    const w = GRID_WIDTH / row.length;
    const h = row.every(({ type }) => type === 'stat') ? 4 : 8;
    panels.push(
      {
        type: 'row',
        title: heading,
        collapsed: false,
        panels: [],
        gridPos: { x: 0, y, w: GRID_WIDTH, h: 1 },
      },
      ...row.map((panel, index) => ({ ...panelOf(panel), gridPos: { x: index * w, y: y + 1, w, h } })),
    );
    y += 1 + h;
  }
  const namespace = {
    name: 'namespace',
    label: 'Namespace',
    type: 'query',
    datasource,
    query: `label_values(up{${jobs.$services}}, namespace)`,
    refresh: 2,
    includeAll: true,
    // This also matches series without the label.
    allValue: '.*',
    current: { text: 'All', value: '$__all' },
  };
  return {
    uid: `tocsin-${name}`,
    title,
    description,
    tags: ['tocsin'],
    schemaVersion: 39,
    graphTooltip: 1,
    refresh: '1m',
    time: { from: 'now-6h', to: 'now' },
    links: [{ type: 'dashboards', tags: ['tocsin'], includeVars: true, keepTime: true }],
    templating: {
      list: [
        { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
        namespace,
      ],
    },
    panels: panels.map((panel, index) => ({ id: index + 1, ...panel })),
  };
}

const source = (name: string): unknown => parse(readFileSync(join(deploy, 'mixin/src', name), 'utf8'));
const yamlOf = (value: object): string =>
  `# Generated from deploy/mixin/src/alerts.yml by npm run gen. Do not edit.\n${stringify(value, { lineWidth: 0 })}`;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(deploy, path)), { recursive: true });
  writeFileSync(join(deploy, path), text);
}

// The rules share one group, so that each sees the alerts of those before it in the same evaluation.
const spec = { groups: [{ name: 'tocsin', rules: (source('alerts.yml') as readonly Alert[]).map(ruleOf) }] };
write(
  'mixin/prometheus-rule.gen.yaml',
  yamlOf({
    apiVersion: 'monitoring.coreos.com/v1',
    kind: 'PrometheusRule',
    metadata: { name: 'tocsin' },
    spec,
  }),
);
// A chart cannot read files outside its folder.
for (const folder of ['mixin', 'helm/tocsin/files/mixin']) {
  write(`${folder}/alerts.gen.yaml`, yamlOf(spec));
  for (const [name, dashboard] of Object.entries(source('dashboards.yml') as Record<string, Dashboard>))
    write(`${folder}/${name}.gen.json`, `${JSON.stringify(dashboardOf(name, dashboard), undefined, 2)}\n`);
}
