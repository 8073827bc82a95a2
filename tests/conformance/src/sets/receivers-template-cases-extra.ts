/** Generic JSON data and the functions of Alertmanager's latest version, by the real engine. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AppError } from '@tocsin/kernel';
import {
  ALERTMANAGER_FUNCTIONS,
  DEFAULT_TEMPLATE_SET,
  GoMap,
  GRAFANA_TEMPLATE_SET,
  grafanaNotificationValue,
  listOf,
  MAP_OF_ANY,
  notificationValue,
  routeLabelFunctions,
  TemplateSet,
  type ExecuteOptions,
  type Value,
} from '@tocsin/templates';
import type { CaseNote, ConformanceSet, Verdict } from '../conformance-set.ts';
import {
  NOW,
  readGrafanaNotification,
  readNotification,
  type RawGrafanaNotification,
  type RawNotification,
} from '../template-data.ts';

interface Case {
  readonly id: string;
  readonly engine: 'raw' | 'rawdefault' | 'alertmanager' | 'grafana';
  readonly type: 'text' | 'html';
  readonly template: string;
  readonly data: unknown;
  readonly output?: string;
  readonly error?: string;
  readonly RouteLabelsRendered?: boolean;
  readonly Vars?: Readonly<Record<string, string>>;
}

// As Go decodes JSON into empty interfaces: every number is a float.
function jsonValue(json: unknown): Value {
  if (Array.isArray(json)) return listOf(json.map(jsonValue));
  if (json !== null && typeof json === 'object') {
    return new GoMap(
      MAP_OF_ANY,
      new Map(Object.entries(json).map(([key, value]) => [key, jsonValue(value)])),
    );
  }
  return json as string | number | boolean | null;
}

function render(entry: Case): string {
  if (entry.engine === 'alertmanager') return renderNotification(entry);
  if (entry.engine === 'grafana') {
    const data = readGrafanaNotification(entry.data as RawGrafanaNotification, entry.Vars);
    const template = GRAFANA_TEMPLATE_SET.compile('', entry.template, entry.type);
    return template.execute(grafanaNotificationValue(data), { now: NOW });
  }
  const missingKey = entry.engine === 'raw' ? 'zero' : 'invalid';
  const set = TemplateSet.of(ALERTMANAGER_FUNCTIONS, { missingKey });
  return set.compile('', entry.template, entry.type).execute(jsonValue(entry.data), { now: NOW });
}

function renderNotification(entry: Case): string {
  const raw = entry.data as RawNotification;
  const value = notificationValue(readNotification(raw));
  const labels = Object.entries(raw.routeLabels ?? {});
  const options: ExecuteOptions = { now: NOW };
  const escaped = labels.map(
    ([name, text]) => [name, entry.RouteLabelsRendered === true ? quote(text) : text] as const,
  );
  const functions = routeLabelFunctions(new Map(escaped), value);
  return DEFAULT_TEMPLATE_SET.compile('', entry.template, entry.type).execute(value, {
    ...options,
    functions,
  });
}

// A label that was rendered before is not to be read as a template again.
const quote = (text: string): string => `{{ ${JSON.stringify(text)} }}`;

function check(entry: Case): string | undefined {
  try {
    const output = render(entry);
    if (entry.output === undefined) return `no error, but ${output}`;
    return output === entry.output ? undefined : `got ${output}, want ${entry.output}`;
  } catch (thrown) {
    if (!(thrown instanceof AppError)) throw thrown;
    return entry.output === undefined ? undefined : `${thrown.message}, want ${entry.output}`;
  }
}

export const set: ConformanceSet = {
  area: 'receivers',
  name: 'template-cases-extra',
  run(dir: string): Verdict {
    const path = join(dir, 'receivers/template-cases-extra.json');
    const { cases } = JSON.parse(readFileSync(path, 'utf8')) as { readonly cases: readonly Case[] };
    const failed: CaseNote[] = [];
    for (const entry of cases) {
      const why = check(entry);
      if (why !== undefined) failed.push({ case: entry.id, why });
    }
    return { passed: cases.length - failed.length, failed, notCovered: [] };
  },
};
