import { LabelSet } from '@tocsin/model';
import { expect, it } from 'vitest';
import { RuleExpander, type Expanded } from './expand.ts';
import type { AlertingRule } from './rule.ts';

function expanded(series: number, description: string): Expanded {
  const annotations = LabelSet.of([
    ['description', description],
    ['summary', 'Disk is full'],
  ]);
  const rule = { name: 'Full', labels: LabelSet.empty, annotations } as AlertingRule;
  const samples = Array.from({ length: series }, (_, n) => ({
    labels: LabelSet.of([['n', `${n}`]]),
    value: 1,
  }));
  const slices = new RuleExpander(rule, { externalLabels: LabelSet.empty, externalUrl: '' }).expand(
    samples,
    0,
    new Map(),
  );
  for (;;) {
    const step = slices.next();
    if (step.done === true) return step.value;
  }
}

it('leaves out the longest annotations if all alerts together would have too much text, and says so', () => {
  const { alerts, fault } = expanded(1_000, 'x'.repeat(32_000));
  expect(alerts).toHaveLength(1_000);
  expect(alerts.at(-1)?.annotations.names).toEqual(['annotations_left_out', 'summary']);
  expect(fault).toContain('expected at most 16000 characters in the annotations of each of 1000 alerts');
});

it.each([
  [100, 32_000],
  [5_000, 4_000],
])('keeps the annotations of %i alerts with %i characters', (series, length) => {
  const { alerts, fault } = expanded(series, 'x'.repeat(length));
  expect([alerts.at(-1)?.annotations.names, fault]).toEqual([['description', 'summary'], undefined]);
});
