/**
 * @module e2e/requests/random-cases
 *
 * Receiver blocks made from the tables of settings: each setting left out, empty, templated, odd or too long.
 * Everything comes from one seed.
 */
import { seededRandom, type Random } from '@tocsin/kernel';
import { integrationSchemas, isTextRow, type SettingRow, type SettingRows } from '@tocsin/receivers';
import type { Stage } from '../support/processes.ts';
import { least } from './cases.ts';
import { configurationOf, raw, type CaseAlert, type RequestCase } from './request-case.ts';
import { judgeBoth } from './verdicts.ts';

const PLAIN = [
  'ops',
  '#ops',
  'P1',
  'critical',
  'a,b, c ,,d',
  'true',
  '1.50',
  'null',
  '~',
  'INFO',
  'warning',
  ':fire:',
];
const ODD = [
  '',
  ' ',
  ' padded\n',
  '<b>"x" & \'y\'</b>',
  'a\r\nBcc: evil@x.test',
  'Grüße, 😀 мир',
  '\u2028\u0007\t\\',
  'a: b',
  '[x] y',
  '- x',
  '{x',
  '100%41 %zz +',
  'http://x.test/?a=b&c=d#e',
];
const TEMPLATES = [
  '{{ .Status }}',
  '{{ .CommonLabels.severity }}',
  '{{ .GroupLabels.alertname | toUpper }}',
  '{{ .CommonLabels.missing }}',
  '{{ len .Alerts }}',
  '{{ eq .Status "firing" }}',
  '{{ "" }}',
  '{{ .CommonLabels.SortedPairs.Values | join ", " }}',
  '{{ range .Alerts }}{{ .Labels.instance }}: {{ .Annotations.summary }}\n{{ end }}',
  '{{ range .Alerts.Firing }}{{ .GeneratorURL }} {{ end }}',
  '{{ .ExternalURL }}/#/alerts?receiver={{ .Receiver }}',
  '<a href="{{ .ExternalURL }}?q={{ .CommonLabels.odd }}" title="{{ .CommonLabels.odd }}">{{ .CommonLabels.odd }}</a>',
  '{{ .CommonLabels.odd | reReplaceAll "[aeiou]" "_" | title }}',
  '{{ if gt (len .Alerts.Resolved) 0 }}{{ (index .Alerts.Resolved 0).Fingerprint }}{{ end }}',
  '{{ .CommonLabels.odd | safeHtml }}',
  '{{ .CommonLabels.odd | html }} {{ .CommonLabels.odd | urlquery }} {{ .CommonLabels.odd | js }}',
  '{{ printf "%q %v %d" .CommonLabels.odd .GroupLabels.Names (len .Alerts) }}',
  '{{ template "slack.default.title" . }}',
  '{{ (.GroupLabels.Remove (stringSlice "case")).Names }}',
  '{{- range $name, $value := .CommonLabels }}{{ $name }}={{ $value }};{{ end -}}',
];
/** Where texts are cut, in characters or bytes. */
const LIMITS = [100, 130, 250, 256, 512, 1024, 1600, 2000, 4096, 7439, 20_480];
const CHARACTERS = ['x', 'é', '漢', '😀', '<', '&', ' '];
const LOGINS = [
  {},
  { hello: 'mx.x.test' },
  { auth_username: 'ann', auth_password: ' p w ' },
  { auth_username: 'ann', auth_secret: 's' },
  { auth_username: 'ann', auth_password: 'p', auth_secret: 's', auth_identity: 'bob' },
];
const DURATIONS = ['30s', '1m', '90s', '1h30m', '0s', '1d', '1500ms', raw('0')];
const BOOLEANS = ['true', 'false', 'yes', 'no', 'on', 'off', 'True', 'FALSE'].map(raw);

export class CaseMaker {
  readonly #random: Random;
  readonly #id: string;
  /** Settings that the other side does not know, by integration. */
  readonly #unknown: ReadonlyMap<string, ReadonlySet<string>>;

  constructor(seed: string, id: string, unknown: ReadonlyMap<string, ReadonlySet<string>>) {
    this.#random = seededRandom(seed);
    this.#id = id;
    this.#unknown = unknown;
  }

  #isOneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T;
  }

  #some<T>(atMost: number, make: () => T): readonly T[] {
    return Array.from({ length: this.#random.below(atMost + 1) }, make);
  }

  #text(): string {
    const kind = this.#random.below(12);
    if (kind < 3) return this.#pick(PLAIN);
    if (kind < 5) return this.#pick(ODD);
    if (kind === 5) {
      const length = this.#pick(LIMITS) + this.#random.below(3) - 1;
      return `${this.#pick(CHARACTERS)}${this.#pick(CHARACTERS).repeat(length - 1)}`;
    }
    if (kind < 8) return this.#pick(TEMPLATES) + this.#pick(ODD) + this.#pick(TEMPLATES);
    return this.#pick(TEMPLATES);
  }

  #value(row: SettingRow, without: ReadonlySet<string>): unknown {
    if (isTextRow(row)) {
      if (row.type === 'url') return this.#pick(['http://x.test/a', 'https://x.test']);
      if (row.type !== 'text') return undefined;
      return this.#text();
    }
    switch (row.type) {
      case 'bool':
        return this.#pick(BOOLEANS);
      case 'integer':
        return this.#random.below(4);
      case 'duration':
        return this.#pick(DURATIONS);
      case 'word':
        return this.#pick(row.words);
      case 'texts':
        return this.#some(3, () => this.#text());
      case 'map':
      case 'values':
        return Object.fromEntries(
          this.#some(
            4,
            () => [this.#pick(['b', 'a', 'Z_z', 'severity', 'firing', 'Ü', 'x y']), this.#text()] as const,
          ),
        );
      case 'object':
        return this.#settings(row.fields, 3, without);
      case 'objects':
        return this.#some(3, () => this.#settings(row.fields, 5, without));
      case 'tls':
        return undefined;
    }
  }

  /** `tenths`: how often a setting is given. */
  #settings(rows: SettingRows, tenths: number, without: ReadonlySet<string>): Record<string, unknown> {
    return Object.fromEntries(
      Object.entries(rows).flatMap(([name, row]) => {
        const isNeeded = isTextRow(row) && row.isRequired === true;
        if (without.has(name)) return [];
        if (!isNeeded && this.#random.below(10) >= tenths) return [];
        // An empty key ends it there, and an address must be ours.
        if (isTextRow(row) && row.isSecret === true) return [];
        const value = this.#value(row, without);
        return value === undefined ? [] : [[name, value] as const];
      }),
    );
  }

  #alert(isFirst: boolean): CaseAlert {
    const odd = this.#pick([...ODD, ...PLAIN]);
    return {
      labels: {
        alertname: 'High',
        odd,
        ...(this.#isOneIn(2) ? { severity: this.#pick(['critical', 'warning']) } : {}),
        instance: `web-${this.#random.below(1_000)}`,
        ...(this.#isOneIn(3) ? { job: 'api' } : {}),
      },
      annotations: Object.fromEntries(
        this.#some(3, () => [this.#pick(['summary', 'description', 'runbook_url']), this.#text()] as const),
      ),
      generatorURL: this.#pick([
        '',
        'http://p.test/graph?g0.expr=up+%3D%3D+0&g0.tab=1',
        'http://p.test/%7B?a=b c',
      ]),
      isResolvedFirst: !isFirst && this.#isOneIn(5),
    };
  }

  make(): RequestCase {
    const integration = this.#pick(Object.keys(least));
    const schema = integrationSchemas.get(integration);
    if (schema === undefined) throw new Error(`no integration ${integration}`);
    const { http_config: _, sigv4: __, ...rows } = schema.settings;
    const config: Record<string, unknown> = {
      ...this.#settings(rows, this.#pick([1, 3, 7]), this.#unknown.get(integration) ?? new Set()),
      ...least[integration],
    };
    if (!this.#isOneIn(4)) config['send_resolved'] = true;
    if (integration === 'email') {
      for (const name of ['hello', 'auth_username', 'auth_password', 'auth_secret', 'auth_identity'])
        delete config[name];
      // Go renders a template of white space alone as the last one it has read.
      if (String(config['html']).trim() === '') delete config['html'];
      Object.assign(config, this.#pick(LOGINS));
      const headers = Object.entries(config['headers'] ?? {}).filter(([name]) => /^[\w-]+$/.test(name));
      config['headers'] = { ...Object.fromEntries(headers), 'X-Case': this.#id };
    }
    const made = {
      id: this.#id,
      integration,
      config,
      alerts: [this.#alert(true), ...this.#some(this.#isOneIn(30) ? 100 : 3, () => this.#alert(false))],
    };
    // It panics when it cuts other texts at so many bytes.
    return integration === 'webex'
      ? (JSON.parse(JSON.stringify(made).replace(/[^\x00-\x7f]/g, 'x')) as RequestCase)
      : made;
  }
}

/** Settings that are younger than Debian's Alertmanager, by integration. */
export async function settingsUnknownTo(stage: Stage): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const names = Object.keys(least);
  const files = names.map((integration) => {
    const config = { ...namesOf(integrationSchemas.get(integration)?.settings ?? {}), ...least[integration] };
    return configurationOf({ id: 'one', integration, config });
  });
  const verdicts = await judgeBoth(stage, files);
  return new Map(
    names.map((integration, index) => {
      const unknown = (verdicts[index]?.theirs ?? '').matchAll(/field (\S+) not found/g);
      return [integration, new Set([...unknown].map(([, name = '']) => name))];
    }),
  );
}

const namesOf = (rows: SettingRows): Readonly<Record<string, unknown>> =>
  Object.fromEntries(
    Object.entries(rows).map(([name, row]) => {
      if (row.type === 'object') return [name, namesOf(row.fields)];
      if (row.type === 'objects') return [name, [namesOf(row.fields)]];
      // Else the first missing one ends the reading.
      return [name, isTextRow(row) && row.type === 'text' ? 'x' : null];
    }),
  );
