/**
 * @module simulation/workload
 *
 * Decides which problems exist at which time. The schedulers see them as series in a virtual Prometheus, and
 * the checkers compare notifications with them.
 */
import type { Random } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { Series } from './world/prometheus.ts';
import type { WebAnswer, WebRequest } from './world/virtual-http.ts';

export interface Trouble {
  readonly kind: string;
  readonly instance: string;
  readonly severity: 'page' | 'note';
  /** Milliseconds since the start of the run. `until` is exclusive. */
  readonly from: number;
  readonly until: number;
  /** Fingerprint of the resulting alert. */
  readonly fingerprint: string;
}

const KINDS = ['DiskFull', 'HighLatency', 'NodeDown'] as const;

/**
 * Creates random problems within `lengthMs`. Each kind affects at most `instancesMax` machines, and problems
 * of the same series never overlap.
 */
export function troublesFrom(random: Random, lengthMs: number, instancesMax: number): readonly Trouble[] {
  const troubles: Trouble[] = [];
  for (const kind of KINDS) {
    const instances = 1 + random.below(instancesMax);
    for (let index = 0; index < instances; index++) {
      const severity = random.below(3) === 0 ? 'page' : 'note';
      let from = 15_000 + random.below(Math.floor(lengthMs / 2));
      while (from < lengthMs - 60_000) {
        const until = from + 40_000 + random.below(lengthMs / 2);
        const labels = { alertname: kind, instance: `host-${index}`, kind, severity };
        const { fingerprint } = LabelSet.of(Object.entries(labels));
        const trouble: Trouble = { kind, instance: labels.instance, severity, from, until, fingerprint };
        from = until + 60_000 + random.below(lengthMs / 2);
        // Some problems stay, so that people get reminders.
        const stays = from >= lengthMs - 60_000 && random.fork(fingerprint).below(3) === 0;
        troubles.push(stays ? { ...trouble, until: Infinity } : trouble);
      }
    }
  }
  return troubles;
}

export const seriesOf = ({ kind, instance, severity, from, until }: Trouble): Series => ({
  labels: { alertname: kind, instance, kind, severity },
  episodes: [{ from, until }],
});

const always = (alertname: string, from: number): Series => ({
  labels: { alertname, instance: 'host-9' },
  episodes: [{ from, until: Infinity }],
});
export const HEARTBEAT: Series = { timesOut: true, ...always('Watchdog', 25_000) };
/** The cause always inhibits the symptom. They arrive in different requests. */
export const CAUSE: Series = always('Cause', 25_000);
export const SYMPTOM: Series = always('Symptom', 35_000);
export const INHIBIT_RULES: string = `
inhibit_rules:
  - source_matchers: ['alertname="Cause"']
    target_matchers: ['alertname="Symptom"']
    equal: [instance]
`;

/** Its sender stops repeating it early enough for a timeout within the run. */
export function vanishingFrom(random: Random): Series {
  const from = 25_000 + random.below(60_000);
  const episodes = [{ from, until: from + 1 + random.below(130_000) }];
  return { labels: { alertname: 'Vanishing', instance: 'host-8' }, episodes, timesOut: true };
}

export const RULES: string = `groups:
  - name: troubles
    rules:
${KINDS.map(
  (kind) => `      - alert: ${kind}
        expr: trouble{kind="${kind}"}
        annotations:
          summary: "{{ $labels.instance }} has ${kind}"
`,
).join('')}`;

export const DATA_SOURCES = 'datasources: [{name: main, type: prometheus, url: "http://prometheus"}]\n';

/**
 * Implements `POST /api/v1/query` of a Prometheus that returns these problems. `wallStart` is the wall time
 * at the start of the run.
 */
export function prometheusFor(troubles: readonly Trouble[], wallStart: number) {
  return ({ body }: WebRequest): WebAnswer => {
    const query = new URLSearchParams(body);
    const [, kind] = /kind="([^"]+)"/.exec(query.get('query') ?? '') ?? [];
    const atMs = Number(query.get('time')) * 1000 - wallStart;
    const result = troubles
      .filter((each) => each.kind === kind && each.from <= atMs && atMs < each.until)
      .map((each) => ({
        metric: { __name__: 'trouble', kind: each.kind, instance: each.instance, severity: each.severity },
        value: [atMs / 1000, '1'],
      }));
    return {
      status: 200,
      body: JSON.stringify({ status: 'success', data: { resultType: 'vector', result } }),
    };
  };
}
