/** Label and annotation templates of Grafana's rules: Go's engine with functions that follow Grafana's source. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@tocsin/kernel';
import { GrafanaRuleTemplate, type GrafanaTemplateData } from '@tocsin/templates';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';

interface Case {
  readonly id: string;
  readonly template: string;
  readonly output?: string;
  readonly error?: string;
}

type Labels = Readonly<Record<string, string>>;

interface Data {
  readonly Labels: Labels;
  readonly Values: Readonly<Record<string, { readonly Labels: Labels; readonly Value: number | string }>>;
  readonly Value: string;
}

const NOW = Date.parse('2026-11-22T00:00:00Z');

function judge({ error, output, template }: Case, data: GrafanaTemplateData): string | undefined {
  let found: string;
  try {
    const expansion = new GrafanaRuleTemplate(template, 'T').expand(data, NOW);
    found = expansion.error?.message ?? expansion.text;
  } catch (thrown) {
    found = messageOf(thrown);
  }
  const expected = error ?? output;
  return found === expected ? undefined : `got ${found}, want ${expected}`;
}

export const set: ConformanceSet = {
  area: 'receivers',
  name: 'grafana-rule-templates',
  run(dir) {
    const path = join(dir, 'receivers/grafana-rule-templates.json');
    const { cases, data } = JSON.parse(readFileSync(path, 'utf8')) as {
      readonly cases: readonly Case[];
      readonly data: Data;
    };
    const templateData: GrafanaTemplateData = {
      labels: Object.entries(data.Labels),
      values: Object.entries(data.Values).map(([refId, value]) => [
        refId,
        { labels: Object.entries(value.Labels), value: Number(value.Value) },
      ]),
      value: data.Value,
      externalURL: 'http://grafana.example.com',
    };
    const failed: CaseNote[] = [];
    for (const each of cases) {
      const why = judge(each, templateData);
      if (why !== undefined) failed.push({ case: each.id, why });
    }
    return { passed: cases.length - failed.length, failed, notCovered: [] };
  },
};
