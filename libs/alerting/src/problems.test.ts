import { instantOf, LabelSet, type Alert } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { likelyCause, commonPartsOf, ProblemIndex, type Problem } from './problems.ts';

const MINUTE = 60_000;
const rank = (severity: string): number => ['critical', 'warning'].indexOf(severity) >>> 0;
const alertOf = (labels: Readonly<Record<string, string>>, minute = 0): Alert => ({
  labels: LabelSet.fromObject(labels),
  annotations: LabelSet.fromObject({ summary: `${labels['service'] ?? ''} is down`, value: String(minute) }),
  startsAt: instantOf(minute * MINUTE),
  endsAt: instantOf(1e12),
  isTimeout: false,
  updatedAt: instantOf(0),
  generatorUrl: '',
  traceparent: '',
});
const groupOf = (labels: Readonly<Record<string, string>>): { readonly labels: LabelSet } => ({
  labels: LabelSet.fromObject(labels),
});

type Added = readonly [alert: Alert, state: 'firing' | 'inhibited' | 'silenced', inhibitedBy?: Alert];
function problemsOf(added: readonly Added[], groupBy: readonly string[]): readonly Problem[] {
  const groups = (alert: Alert): readonly { readonly group: { readonly labels: LabelSet } }[] => [
    { group: groupOf({ alertname: alert.labels.get('alertname') ?? '' }) },
    { group: { labels: alert.labels.filter((name) => groupBy.includes(name)) } },
  ];
  const byFingerprint = new Map(added.map(([alert]) => [alert.labels.fingerprint, groups(alert)]));
  const index = new ProblemIndex(rank);
  for (const [alert, state, source] of added)
    index.count(
      {
        alert,
        groups: groups(alert),
        inhibitedBy: source?.labels.fingerprint,
        isSilenced: state === 'silenced',
      },
      1,
    );
  return index
    .problems((source) => byFingerprint.get(source) ?? [])
    .map((problem) => ({ ...problem, ...commonPartsOf(problem) }));
}

describe('problems', () => {
  const down = (instance: string, severity: string, minute: number): Alert =>
    alertOf({ alertname: 'Down', service: 'shop', instance, severity }, minute);

  it('combine the alerts of the most detailed group, and say what differs', () => {
    const problems = problemsOf(
      [
        [down('a', 'warning', 5), 'firing'],
        [down('b', 'critical', 3), 'silenced'],
        [alertOf({ alertname: 'Down', service: 'search', severity: 'warning' }, 9), 'firing'],
      ],
      ['alertname', 'service'],
    );
    expect(problems.map(({ labels }) => labels.get('service'))).toEqual(['shop', 'search']);
    expect(problems[0]).toMatchObject({
      severity: 'critical',
      firing: 1,
      silenced: 1,
      since: 3 * MINUTE,
      commonLabels: [
        ['alertname', 'Down'],
        ['service', 'shop'],
      ],
      commonAnnotations: [['summary', 'shop is down']],
      differing: ['instance', 'severity'],
    });
  });

  it('count how many alerts they inhibit', () => {
    const source = alertOf({ alertname: 'DatabaseDown', severity: 'critical' });
    const problems = problemsOf(
      [
        [source, 'firing'],
        ...['a', 'b'].map((name): Added => [down(name, 'critical', 1), 'inhibited', source]),
      ],
      ['alertname'],
    );
    expect(problems.map(({ firing, inhibited, inhibits }) => [firing, inhibited, inhibits])).toEqual([
      [1, 0, 2],
      [0, 2, 0],
    ]);
  });
});

describe('the likely cause', () => {
  const problem = (
    name: string,
    minute: number,
    inhibits = 0,
    firing = 1,
  ): Parameters<typeof likelyCause>[0][0] & {
    readonly name: string;
  } => ({ name, since: minute * MINUTE, inhibits, firing });
  const causeOf = (...problems: readonly ReturnType<typeof problem>[]): unknown => {
    const cause = likelyCause(problems, ({ name }) => !name.startsWith('minor'));
    return cause && [cause.problem.name, cause.why];
  };

  it('is the problem that inhibits most', () => {
    expect(causeOf(problem('early', 0), problem('some', 10, 2), problem('most', 11, 9))).toEqual([
      'most',
      'inhibits-others',
    ]);
    expect(causeOf(problem('silenced', 0, 9, 0), problem('other', 1))).toBeUndefined();
  });

  it('otherwise is the critical problem that began clearly before the others', () => {
    expect(
      causeOf(problem('minor', 0), problem('first', 7), problem('next', 10), problem('last', 11)),
    ).toEqual(['first', 'began-first']);
    expect(causeOf(problem('first', 9), problem('next', 10))).toBeUndefined();
    expect(causeOf(problem('yesterday', 0), problem('next', 600))).toBeUndefined();
    expect(causeOf(problem('alone', 0))).toBeUndefined();
  });
});
