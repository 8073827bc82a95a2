import { matchesAll } from '@tocsin/alertmanager-config';
import { LabelSet, createMatcher, instantOf, type Alert, type MatchType, type Matcher } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AlertIndex, type Indexed } from './alert-index.ts';

const keptOf = (labels: Readonly<Record<string, string>>): Indexed => {
  const alert: Alert = {
    labels: LabelSet.fromObject(labels),
    annotations: LabelSet.empty,
    startsAt: instantOf(0),
    endsAt: instantOf(1),
    isTimeout: false,
    updatedAt: instantOf(0),
    generatorUrl: '',
    traceparent: '',
  };
  return { alert };
};

const name = fc.constantFrom('alertname', 'instance', 'job', 'zone', '__proto__');
const value = fc.constantFrom('a', 'b', 'c', 'web-1', 'web-2', 'é');
const instance = fc.nat(15).map((number) => `web-${number}`);
const labels = fc
  .tuple(fc.dictionary(name, value, { maxKeys: 3 }), instance)
  .map(([some, web]) => ({ ...some, instance: web }));
const matcher = fc
  .tuple(
    name,
    fc.constantFrom<MatchType>('=', '!=', '=~', '!~'),
    fc.oneof(value, instance, fc.constantFrom('', 'web-.*', 'a|b', '.*')),
  )
  .map(([label, type, text]) => createMatcher(label, type, text));
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ add: fc.array(labels, { maxLength: 12 }) }) },
  { weight: 1, arbitrary: fc.record({ remove: fc.array(fc.nat(), { maxLength: 4 }) }) },
  { weight: 3, arbitrary: fc.record({ ask: fc.array(matcher, { maxLength: 3 }) }) },
);

const fingerprints = (items: readonly Indexed[]): readonly string[] =>
  items.map(({ alert }) => alert.labels.fingerprint);
const found = (items: Iterable<Indexed>, matchers: readonly Matcher[]): readonly string[] =>
  fingerprints([...items].filter(({ alert }) => matchesAll(matchers, alert.labels)));

describe('the index of alerts', () => {
  it('finds every matching alert once and in order, whatever was added, removed or searched before', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const index = new AlertIndex<Indexed>();
        const kept = new Map<string, Indexed>();
        for (const each of steps) {
          if ('add' in each) {
            for (const given of each.add) {
              const item = keptOf(given);
              const { fingerprint } = item.alert.labels;
              if (kept.has(fingerprint)) continue;
              kept.set(fingerprint, item);
              index.add(item);
            }
          } else if ('remove' in each) {
            const gone = [...kept.values()].filter((_, at) => each.remove.some((n) => n % kept.size === at));
            for (const { alert } of gone) kept.delete(alert.labels.fingerprint);
            index.remove(gone);
          } else {
            const candidates = index.candidates(each.ask);
            const expected = [...found(kept.values(), each.ask)].sort();
            expect(found(candidates, each.ask)).toEqual(expected);
            expect(new Set(candidates).size).toBe(candidates.length);
          }
        }
        expect(fingerprints(index.all())).toEqual([...kept.keys()].sort());
      }),
      { numRuns: 500 },
    );
  });

  it('sorts ten thousand alerts and later ones by fingerprint', () => {
    const index = new AlertIndex<Indexed>();
    const add = (from: number, to: number): void => {
      for (let number = from; number < to; number++)
        index.add(keptOf({ alertname: 'Up', instance: `web-${number}` }));
    };
    add(0, 10_000);
    index.all();
    add(10_000, 10_100);
    const sorted = fingerprints(index.all());
    expect(sorted).toHaveLength(10_100);
    expect(sorted).toEqual([...sorted].sort());
  });

  it('keeps no trace of a removed item, even if nobody lists the items', () => {
    const index = new AlertIndex<Indexed>();
    const item = keptOf({ instance: 'a' });
    index.add(item);
    index.remove([item]);
    index.add(item);
    expect(index.all()).toEqual([item]);
  });

  it('never changes a list that it has returned', () => {
    const index = new AlertIndex<Indexed>();
    const items = ['a', 'b', 'c'].map((text) => keptOf({ instance: text }));
    for (const item of items) index.add(item);
    const before = index.all();
    const copy = [...before];
    index.remove(items.slice(0, 1));
    index.add(keptOf({ instance: 'd' }));
    index.all();
    expect(before).toEqual(copy);
  });
});
