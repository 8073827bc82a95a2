import { LabelSet, type Alert } from '@tocsin/model';
import { expect, it } from 'vitest';
import { ReplicaLabels } from './replica-labels.ts';

/** Each alert is written as `server alertname label=value`. */
function isFound(alerts: readonly string[]): boolean {
  const pairs = new ReplicaLabels();
  for (const text of alerts) {
    const [server, alertname = '', ...labels] = text.split(' ');
    pairs.add({
      labels: LabelSet.of([
        ['alertname', alertname],
        ...labels.map((pair) => pair.split('=') as [string, string]),
      ]),
      generatorUrl: `http://${server}/graph`,
    } as Alert);
  }
  return pairs.lines.length > 0;
}

it.each([
  [true, 'two Prometheus servers', ['p1 Down replica=1', 'p2 Down replica=2']],
  [true, 'the label of prometheus-operator', ['p Down prometheus_replica=1', 'p Down prometheus_replica=2']],
  [
    true,
    'two servers with one URL',
    ['A', 'B', 'C'].flatMap((name) => [`p ${name} replica=1`, `p ${name} replica=2`]),
  ],
  [false, 'replicas of a database', ['p Lag replica=1', 'p Lag replica=2']],
  [
    false,
    'replicas of a database that two servers watch',
    ['p1 Lag replica=1', 'p2 Lag replica=2', 'p1 Watchdog'],
  ],
  [
    false,
    'alerts that also differ in another label',
    ['p1 Down replica=1 host=a', 'p2 Down replica=2 host=b'],
  ],
])('reports duplicates (%s) for %s', (expected, _, alerts) => {
  expect(isFound(alerts)).toBe(expected);
});
