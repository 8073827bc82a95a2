/** Checks the texts and runbooks of the shipped alerts. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { rootDir } from '../tidy/house.ts';
import { scenarios, RULES } from './mixin-scenarios.ts';

const read = (path: string): string => readFileSync(join(rootDir, path), 'utf8');
const { groups } = parse(read(RULES)) as {
  groups: { rules: { alert: string; labels: { severity: string }; annotations: Record<string, string> }[] }[];
};
const rules = groups.flatMap((group) => group.rules);

it.each(rules)(
  '$alert has a scenario, texts with its own labels, and a runbook',
  ({ alert, labels, annotations }) => {
    const fired = Object.values(scenarios).flatMap(({ fires }) =>
      fires.filter((each) => each.split('{')[0] === alert),
    );
    expect(fired).not.toEqual([]);
    // Only Kubernetes adds `pod`, and the default tenant has no label.
    for (const [, label] of JSON.stringify(annotations).matchAll(/\$labels\.(?!job|pod|tenant)(\w+)/g))
      expect(fired.join()).toContain(`${label}=`);
    expect(read(annotations['runbook_url'] ?? '').match(/^##? .*/gm)).toEqual([
      `# ${alert}`,
      '## What people notice',
      '## What to run',
      '## How to fix it',
    ]);
    expect(read('docs/runbooks/README.md')).toMatch(
      new RegExp(`\\(${alert}\\.md\\) +\\| ${labels.severity} `),
    );
  },
);

it('has runbooks only for alerts, and only with commands, flags and metrics that exist', () => {
  const pages = readdirSync(join(rootDir, 'docs/runbooks')).filter((name) => name !== 'README.md');
  expect(pages.toSorted()).toEqual(rules.map(({ alert }) => `${alert}.md`).toSorted());
  const text = [...pages.map((name) => `docs/runbooks/${name}`), RULES, 'docs/operations/monitor.md']
    .map(read)
    .join('\n');
  const sections = read('docs/reference/cli.md').split(/^## /m);
  for (const [line, call = ''] of text.matchAll(/(?:^|[`"])(tocsin [a-z][^`"#\n]*)/gm)) {
    const section = sections.find((each) => `${call} `.startsWith(`${each.split('\n')[0]} `));
    expect(section, line).toBeDefined();
    for (const [, flag] of call.matchAll(/ (--[\w.-]+)/g))
      expect(`${section}${sections[1]}`, line).toMatch(new RegExp(`\`${flag}[=\`]`));
  }
  const reference = ['cli', 'metrics', 'settings-alertmanager', 'settings-scheduler', 'settings-gateway']
    .map((name) => read(`docs/reference/${name}.md`))
    .join('\n');
  const names = text.match(/(?<=`)(?:--[\w.-]+|(?:tocsin|prometheus)_\w+|alertmanager_(?!max)\w+)/g) ?? [];
  expect(names.filter((name) => !new RegExp(`\`${name}[=\`]`).test(reference))).toEqual([]);
});
