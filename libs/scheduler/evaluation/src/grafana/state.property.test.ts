import { LabelSet } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ResultState } from '../expressions/condition-result.ts';
import { decodeGrafanaInstance, encodeGrafanaInstance } from './instance-record.ts';
import { evaluateGrafanaRule, resetGrafanaRule } from './state.ts';
import type { GrafanaAlert, GrafanaInstances, GrafanaResult, GrafanaTiming } from './state.ts';

const START = 1_795_341_600_000;
const HOSTS = ['a', 'b', ''];

const resultOf = (host: string, state: ResultState): GrafanaResult => ({
  labels: LabelSet.fromObject({ alertname: 'Down', ...(host === '' ? {} : { host }) }),
  annotations: LabelSet.fromObject({ summary: `${host} is down` }),
  resultFingerprint: LabelSet.fromObject({ host }).fingerprint,
  state,
  values: new Map([['B', { labels: LabelSet.empty, value: 1 }]]),
  error: state === 'Error' ? 'the source is unreachable' : '',
  origin: state === 'Error' ? LabelSet.fromObject({ datasource_uid: 'prom', ref_id: 'A' }) : LabelSet.empty,
});

const timings = fc.record({
  forMs: fc.integer({ min: 0, max: 20 }),
  failureForMs: fc.integer({ min: 0, max: 20 }),
  keepFiringForMs: fc.integer({ min: 0, max: 20 }),
  intervalMs: fc.integer({ min: 1, max: 10 }),
  resendDelayMs: fc.integer({ min: 0, max: 30 }),
  resolvedRetentionMs: fc.integer({ min: 0, max: 100 }),
  missingSeriesEvalsToResolve: fc.integer({ min: 1, max: 4 }),
  noDataState: fc.constantFrom('NoData', 'Alerting', 'OK', 'KeepLast'),
  execErrState: fc.constantFrom('Error', 'Alerting', 'OK', 'KeepLast'),
});
const states = fc.constantFrom<ResultState>('Normal', 'Alerting', 'Alerting', 'NoData', 'Error');
const histories = fc.array(
  fc.record({
    after: fc.integer({ min: 1, max: 15 }),
    results: fc.uniqueArray(fc.tuple(fc.constantFrom(...HOSTS), states), { selector: ([host]) => host }),
    isEdited: fc.integer({ min: 0, max: 9 }).map((chance) => chance === 0),
  }),
  { maxLength: 60 },
);
type History = typeof histories extends fc.Arbitrary<infer T> ? T : never;

function evaluateHistory(
  timing: GrafanaTiming,
  history: History,
  visit: (sent: readonly GrafanaAlert[], now: number) => void,
  between: (instances: GrafanaInstances) => GrafanaInstances = (instances) => instances,
): void {
  let instances: GrafanaInstances = new Map();
  let now = START;
  for (const { after, isEdited, results } of history) {
    now += after;
    const evaluation = isEdited
      ? resetGrafanaRule(instances, 'Updated', now)
      : evaluateGrafanaRule(
          instances,
          results.map(([host, state]) => resultOf(host, state)),
          timing,
          now,
        );
    visit(evaluation.due, now);
    instances = between(evaluation.instances);
  }
}

const stored = (instances: GrafanaInstances): GrafanaInstances =>
  new Map(
    [...instances].map(([fingerprint, instance]) => {
      const restored = decodeGrafanaInstance(encodeGrafanaInstance(instance));
      if (restored === undefined) throw new Error('a stored instance could not be read');
      return [fingerprint, restored];
    }),
  );

describe('the state machine of a Grafana rule', () => {
  it('never resolves an alert that did not fire', () => {
    fc.assert(
      fc.property(timings, histories, (timing, history) => {
        const fired = new Set<string>();
        evaluateHistory(timing, history, (sent) => {
          for (const { isResolved, labels } of sent) {
            if (isResolved) expect(fired).toContain(labels.fingerprint);
            else fired.add(labels.fingerprint);
          }
        });
      }),
    );
  });

  it('resolves an alert that continues under another name', () => {
    fc.assert(
      fc.property(timings, histories, (timing, history) => {
        const open = new Map<string, string>();
        evaluateHistory(timing, history, (sent) => {
          for (const { instance, isResolved, labels } of sent) {
            const { fingerprint } = instance.labels;
            if (isResolved) {
              if (open.get(fingerprint) === labels.fingerprint) open.delete(fingerprint);
              continue;
            }
            expect(open.get(fingerprint) ?? labels.fingerprint).toBe(labels.fingerprint);
            open.set(fingerprint, labels.fingerprint);
          }
        });
      }),
    );
  });

  it('repeats nothing before the resend delay, and makes each message valid for four of them', () => {
    fc.assert(
      fc.property(timings, histories, (timing, history) => {
        const last = new Map<string, { readonly at: number; readonly what: string }>();
        const validityMs = 4 * Math.max(timing.intervalMs, timing.resendDelayMs);
        evaluateHistory(timing, history, (sent, now) => {
          for (const { endsAt, isResolved, labels, startsAt } of sent) {
            const before = last.get(labels.fingerprint);
            const what = isResolved ? `resolved ${endsAt}` : 'open';
            if (before?.what === what) expect(now - before.at).toBeGreaterThanOrEqual(timing.resendDelayMs);
            if (isResolved) expect(endsAt).toBeLessThanOrEqual(now);
            else expect(endsAt).toBe(now + validityMs);
            expect(startsAt).toBeGreaterThanOrEqual(START);
            expect(startsAt).toBeLessThanOrEqual(endsAt);
            last.set(labels.fingerprint, { at: now, what });
          }
        });
      }),
    );
  });

  it('continues after a restart as if there had been none', () => {
    fc.assert(
      fc.property(timings, histories, (timing, history) => {
        const messages = (between?: (instances: GrafanaInstances) => GrafanaInstances): readonly string[] => {
          const texts: string[] = [];
          evaluateHistory(
            timing,
            history,
            (sent, now) => {
              for (const { endsAt, isResolved, labels, startsAt } of sent)
                texts.push([now, labels.json, startsAt, endsAt, isResolved].join(' '));
            },
            between,
          );
          return texts;
        };
        expect(messages(stored)).toEqual(messages());
      }),
    );
  });
});
