import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { TemplateReserve, watchTemplateWork } from '@tocsin/templates';
import { describe, expect, it } from 'vitest';
import { RuleExpander, templateSamples, type ActiveAlert, type Expanded, type Sample } from './expand.ts';
import type { AlertingRule } from './rule.ts';

const settings = {
  externalLabels: LabelSet.fromObject({ region: 'eu' }),
  externalUrl: 'http://tocsin.example',
};
const ruleOf = (
  labels: Readonly<Record<string, string>>,
  annotations: Readonly<Record<string, string>> = {},
): AlertingRule => ({
  kind: 'alerting',
  name: 'Down',
  expr: 'up == 0',
  forMs: 0,
  keepFiringForMs: 0,
  labels: LabelSet.fromObject(labels),
  annotations: LabelSet.fromObject(annotations),
});
const sample: Sample = {
  labels: LabelSet.fromObject({ __name__: 'up', job: 'api', instance: 'a:9100' }),
  value: 2.5,
};
/** Runs all slices. */
function finish(slices: Generator<void, Expanded>): Expanded & { readonly pauses: number } {
  for (let pauses = 0; ; pauses++) {
    const step = slices.next();
    if (step.done === true) return { pauses, ...step.value };
  }
}
const expand = (rule: AlertingRule, answers: Parameters<RuleExpander['expand']>[2] = new Map()): Expanded =>
  finish(new RuleExpander(rule, settings).expand([sample], 0, answers));

describe('RuleExpander', () => {
  it('adds the labels of the rule to those of the sample, deletes empty ones, and always sets alertname', () => {
    const { alerts } = expand(
      ruleOf({ job: 'x-{{ $labels.job }}', instance: '{{ $labels.nope }}', alertname: 'Other', plain: 'p' }),
    );
    expect(alerts[0]?.labels.json).toBe('{"alertname":"Down","job":"x-api","plain":"p"}');
    expect(alerts[0]?.value).toBe(2.5);
  });

  it('fills annotations from value, labels, external labels and URL, and leaves empty ones out', () => {
    const { alerts } = expand(
      ruleOf(
        {},
        {
          a: '{{ $value }} {{ $labels.instance }} {{ $externalLabels.region }} {{ $externalURL }}',
          b: '{{ $labels.nope }}',
          c: '',
        },
      ),
    );
    expect(alerts[0]?.annotations.json).toBe('{"a":"2.5 a:9100 eu http://tocsin.example"}');
  });

  it('replaces a failed template with the error and continues', () => {
    const { alerts, fault } = expand(ruleOf({}, { a: '{{ template "nope" }}', b: 'fine' }));
    expect(alerts[0]?.annotations.get('a')).toMatch(/^<error expanding template: /);
    expect(alerts[0]?.annotations.get('b')).toBe('fine');
    expect(fault).toBeTypeOf('string');
  });

  it('lists missing queries, and is complete when their results or errors are known', () => {
    const rule = ruleOf({}, { a: '{{ range query "count(up)" }}{{ . | value }}{{ end }}' });
    expect(expand(rule).missing).toEqual(['count(up)']);
    const known = expand(
      rule,
      new Map([['count(up)', templateSamples([{ labels: LabelSet.empty, value: 7 }])]]),
    );
    expect(known.missing).toEqual([]);
    expect(known.alerts[0]?.annotations.get('a')).toBe('7');
    const failed = expand(
      rule,
      new Map([['count(up)', new AppError('unavailable', 'the source is unreachable')]]),
    );
    expect(failed.missing).toEqual([]);
    expect(failed.alerts[0]?.annotations.get('a')).toContain('the source is unreachable');
  });

  it('returns the same alert for the same sample, and another one for another value', () => {
    const expander = new RuleExpander(ruleOf({}, { a: '{{ $value }}' }), settings);
    const at = (now: number, value: number): ActiveAlert | undefined =>
      finish(
        expander.expand([{ ...sample, labels: LabelSet.fromObject({ job: 'api' }), value }], now, new Map()),
      ).alerts[0];
    const first = at(1, 2);
    expect(at(2, 2)).toBe(first);
    expect(at(3, 4)?.annotations.get('a')).toBe('4');
    expect(at(4, 2)?.annotations.get('a')).toBe('2');
  });

  it('tells templates of vmalert since when an alert has been active, also after its value has changed', () => {
    const expander = new RuleExpander(ruleOf({}, { a: '{{ $activeAt.Unix }} {{ $for }}' }), settings);
    const at = (now: number, value: number, activeAt?: number): string | undefined =>
      finish(
        expander.expand([{ ...sample, value }], now, new Map(), () => activeAt),
      ).alerts[0]?.annotations.get('a');
    expect(at(60_000, 1)).toBe('60 0s');
    expect(at(120_000, 2, 60_000)).toBe('60 0s');
  });

  it('reports an error at each evaluation', () => {
    const expander = new RuleExpander(ruleOf({}, { a: '{{ template "nope" }}' }), settings);
    for (const now of [1, 2, 3])
      expect(finish(expander.expand([sample], now, new Map())).fault).toBeTypeOf('string');
  });
});

describe('the budget of an evaluation', () => {
  const ENDLESS = '{{ range $i := 2000000 }}{{ $x := printf "%d" $i }}{{ end }}';
  const FALLBACK = '<error expanding template: the templates need too much work';
  const series = (count: number, value = 1): readonly Sample[] =>
    Array.from({ length: count }, (_, index) => ({
      labels: LabelSet.fromObject({ instance: `node-${index}.example.com:9100` }),
      value,
    }));
  const many = (count: number, text: string): Record<string, string> =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [`a${index}`, text]));
  const evaluate = (rule: AlertingRule, samples: readonly Sample[], reserve = 0): ReturnType<typeof finish> =>
    finish(
      new RuleExpander(rule, settings).expand(samples, 0, new Map(), undefined, new TemplateReserve(reserve)),
    );

  it('sends every alert, with a fallback text, if 200 annotations of 200 series are endless', () => {
    const isExcessive = watchTemplateWork(1_000_000);
    const rule = ruleOf({ team: '{{ $labels.instance }}' }, many(200, ENDLESS));
    const { alerts, fault, pauses } = evaluate(rule, series(200), 200_000);
    expect(isExcessive()).toBe(false);
    expect(pauses).toBeGreaterThan(2);
    expect(alerts).toHaveLength(200);
    expect(alerts[199]?.labels.get('team')).toBe('node-199.example.com:9100');
    expect(alerts[199]?.annotations.get('a199')).toContain(FALLBACK);
    expect(fault).toContain('steps');
  });

  it('limits the text of all annotations', () => {
    const { alerts } = evaluate(ruleOf({}, many(5, '{{ printf "%50000s" "" }}')), series(100), 20_000_000);
    const texts = alerts.flatMap(({ annotations }) => annotations.values);
    expect(texts.filter((text) => !text.startsWith(FALLBACK)).join('').length).toBeLessThan(500_000);
  });

  it('gives an alert the same labels, whatever its value, the other series and the reserve are', () => {
    const rule = ruleOf(
      { endless: `{{ $value }}{{ if gt $value 5.0 }}{{ print 1 }}{{ end }}${ENDLESS}`, team: 'x{{ "y" }}' },
      many(3, ENDLESS),
    );
    const alone = evaluate(rule, series(4).slice(3), 1_000_000).alerts[0]?.labels;
    expect(alone?.get('team')).toBe('xy');
    expect(alone?.get('endless')).toContain(FALLBACK);
    expect(evaluate(rule, series(4, 123_456.789)).alerts[3]?.labels.json).toBe(alone?.json);
  });

  it('is enough for usual templates and many series, even without a reserve', () => {
    const rule = ruleOf(
      { host: '{{ reReplaceAll "^([^.]+).*" "$1" $labels.instance }}' },
      many(3, '{{ reReplaceAll ":.*" "" $labels.instance }} is at {{ humanizePercentage $value }}'),
    );
    const { alerts, fault } = evaluate(rule, series(300));
    expect(fault).toBeUndefined();
    expect(alerts[299]?.annotations.get('a2')).toBe('node-299.example.com is at 100%');
  });
});
