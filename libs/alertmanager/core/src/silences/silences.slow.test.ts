import fc from 'fast-check';
import { bytesOfSilence, silenceState, type MatcherSet, type Silence } from '@tocsin/contracts';
import { HOUR, MINUTE, NOON, silenceOf } from '@tocsin/contracts/testing';
import { instantOf, LabelSet, type Instant } from '@tocsin/model';
import { encodeUtf8, sha1Hex } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { compileMatcher, expireSilence } from './silence-change.ts';
import { Silences } from './silences.ts';
import { bruteForce, sampleMatchers, sampleNames, sampleValues } from '../testing/matcher-samples.ts';
import { settings } from '../testing/silence-settings.ts';

const at = (minutes: number): Instant => instantOf(NOON + minutes * MINUTE);
const labels = LabelSet.fromObject({ alertname: 'A', team: 'db' });
const storeOf = (...silences: readonly Silence[]): Silences => {
  const store = new Silences(settings.compile);
  store.merge(silences, NOON);
  return store;
};
const mutedBy = (store: Silences, now: number = NOON, of: LabelSet = labels): readonly string[] =>
  store.mutedBy(of, of.fingerprint, now);
const unapplied = (store: Silences): readonly Silence[] =>
  [...store.entries()].filter(({ id }) => store.unappliedReason(id) !== undefined);

const anyMatcherSets = fc.array(
  fc.array(fc.constantFrom(...sampleMatchers), { maxLength: 3, size: 'small' }),
  {
    maxLength: 3,
  },
);
/** Labels can be missing. */
const anyLabels = fc
  .dictionary(fc.constantFrom(...sampleNames), fc.constantFrom(...sampleValues), {
    maxKeys: sampleNames.length,
  })
  .map((of) => LabelSet.fromObject(of));

describe('Silences.mutedBy', () => {
  it('returns the active silences that have a fully matching set', () => {
    const other: MatcherSet = [{ name: 'team', type: '=', value: 'web' }];
    const both: MatcherSet = [
      { name: 'team', type: '=~', value: 'db|x' },
      { name: 'zone', type: '=', value: '' },
    ];
    const store = storeOf(
      silenceOf({ id: 'b', matcherSets: [other, both] }),
      silenceOf({ id: 'a' }),
      silenceOf({ id: 'c', matcherSets: [[...other, ...both]] }),
      silenceOf({ id: 'd', matcherSets: [] }),
      silenceOf({ id: 'e', matcherSets: [[]] }),
    );
    expect(mutedBy(store)).toEqual(['a', 'b']);
  });
  it('applies a silence from its start to its end, although the matches are cached', () => {
    const store = storeOf(silenceOf({ startsAt: at(1), endsAt: at(2) }));
    expect([at(0), at(1), at(1.9), at(2)].map((now) => mutedBy(store, now.seconds * 1000).length)).toEqual([
      0, 1, 1, 0,
    ]);
  });
  it('notices a silence that is created, changed or removed after the alert was first checked', () => {
    const store = storeOf();
    expect(mutedBy(store)).toEqual([]);
    const first = silenceOf({ id: 'a' });
    store.merge([first], NOON);
    expect(mutedBy(store)).toEqual(['a']);
    const ended = expireSilence(first, NOON + 1, settings);
    store.merge(ended === undefined ? [] : [ended], NOON + 1);
    expect(mutedBy(store, NOON + 1)).toEqual([]);
    store.merge([silenceOf({ id: 'a', updatedAt: at(1), endsAt: at(60) })], NOON);
    expect(mutedBy(store, NOON + 2 * MINUTE)).toEqual(['a']);
    store.merge(
      [silenceOf({ id: 'a', updatedAt: at(2), matcherSets: [[{ name: 'team', type: '=', value: 'web' }]] })],
      NOON,
    );
    expect(mutedBy(store, NOON + 3 * MINUTE)).toEqual([]);
    store.merge([silenceOf({ id: 'a', updatedAt: at(3) })], NOON);
    expect(mutedBy(store, NOON + 4 * MINUTE)).toEqual(['a']);
    store.gc(NOON + 1000 * HOUR);
    expect([store.size, mutedBy(store, NOON + 4 * MINUTE)]).toEqual([0, []]);
  });
  it('forgets alerts that no longer exist', () => {
    const store = storeOf(silenceOf());
    mutedBy(store);
    store.forget(labels.fingerprint);
    expect(mutedBy(store)).toHaveLength(1);
  });
  it('counts a matcher that cannot be compiled, and silences nothing by it', () => {
    const store = storeOf(silenceOf({ matcherSets: [[{ name: 'a', type: '=~', value: '(' }]] }));
    expect([store.totals.compileErrors, mutedBy(store)]).toEqual([{ index: 1, load_snapshot: 0 }, []]);
  });

  const silence = fc
    .record({
      id: fc.nat(25).map((id) => `s${String(id).padStart(2, '0')}`),
      matcherSets: anyMatcherSets,
      start: fc.integer({ min: -3, max: 3 }),
      length: fc.nat(9),
      updated: fc.nat(60),
      isSameText: fc.boolean(),
    })
    .map(({ start, length, updated, isSameText, matcherSets, id }) =>
      silenceOf({
        id,
        matcherSets: isSameText ? [[{ name: 'alertname', type: '=', value: 'db' }]] : matcherSets,
        startsAt: at(start),
        endsAt: { ...at(start + length), nanos: updated % 2 },
        updatedAt: instantOf(NOON + updated),
      }),
    );

  it('always agrees with matching every silence again, whatever was cached', () => {
    const minute = fc.integer({ min: -5, max: 8 });
    const step = fc.oneof(
      { weight: 3, arbitrary: fc.record({ merge: silence }) },
      { weight: 3, arbitrary: fc.record({ ask: anyLabels, minute }) },
      { weight: 1, arbitrary: fc.record({ many: fc.array(silence, { minLength: 17, maxLength: 20 }) }) },
      { weight: 1, arbitrary: fc.record({ gcAt: fc.constantFrom(7201, 7203, 7210) }) },
      { weight: 1, arbitrary: fc.record({ forget: anyLabels }) },
    );
    let muted = 0;
    fc.assert(
      fc.property(fc.array(step, { minLength: 5, maxLength: 40, size: 'max' }), (steps) => {
        const store = new Silences(compileMatcher);
        for (const each of steps) {
          if ('merge' in each) store.merge([each.merge], NOON);
          else if ('many' in each) store.merge(each.many, NOON);
          else if ('forget' in each) store.forget(each.forget.fingerprint);
          else if ('gcAt' in each) store.gc(NOON + each.gcAt * MINUTE);
          else {
            const now = NOON + each.minute * MINUTE;
            const expected = [...store.entries()].filter(
              (one) => silenceState(one, now) === 'active' && bruteForce(one.matcherSets, each.ask),
            );
            muted += expected.length;
            expect(mutedBy(store, now, each.ask)).toEqual(expected.map(({ id }) => id).sort());
          }
          expect(store.memoryBytes).toBe(
            [...store.entries()].reduce((sum, one) => sum + bytesOfSilence(one), 0),
          );
        }
      }),
      { numRuns: 400 },
    );
    expect(muted).toBeGreaterThan(500);
  });

  it('skips silences that have ended, until a peer or the clock makes them active again', () => {
    const matcherSets: MatcherSet[] = [[{ name: 'team', type: '=~', value: '.+' }]];
    const store = storeOf(
      silenceOf({ id: 'a', matcherSets, endsAt: at(1) }),
      silenceOf({ id: 'b', matcherSets }),
    );
    const scanned = (): number => store.totals.scanned;
    const seenBy = (instance: string, now: number): readonly string[] =>
      mutedBy(store, now, LabelSet.fromObject({ team: 'db', instance }));
    expect(seenBy('1', NOON)).toEqual(['a', 'b']);
    expect([scanned(), store.matcherIndexSize]).toEqual([2, 2]);
    expect(seenBy('2', NOON + 2 * MINUTE)).toEqual(['b']);
    expect([scanned(), store.totals.skipped, store.matcherIndexSize]).toEqual([3, 1, 1]);
    expect(seenBy('3', NOON)).toEqual(['a', 'b']);
    expect(seenBy('2', NOON)).toEqual(['a', 'b']);
    expect(seenBy('4', NOON + 2 * MINUTE)).toEqual(['b']);
    store.merge([silenceOf({ id: 'a', matcherSets, endsAt: at(9), updatedAt: at(2) })], NOON);
    for (const one of ['1', '2', '3', '4', '5']) expect(seenBy(one, NOON + 3 * MINUTE)).toEqual(['a', 'b']);
    store.merge([silenceOf({ id: 'b', matcherSets, endsAt: at(4), updatedAt: at(4) })], NOON);
    expect([seenBy('6', NOON + 5 * MINUTE), store.matcherIndexSize]).toEqual([['a'], 1]);
  });

  it('compiles a matcher once for all silences that use it, and frees it with the last one', () => {
    const compiled: string[] = [];
    const store = new Silences((matcher) => {
      compiled.push(matcher.value);
      return compileMatcher(matcher);
    });
    const sets = (value: string): MatcherSet[] => [[{ name: 'team', type: '=~', value }]];
    store.merge(
      [silenceOf({ id: 'a', matcherSets: sets('d.') }), silenceOf({ id: 'b', matcherSets: sets('d.') })],
      NOON,
    );
    store.merge([silenceOf({ id: 'a', matcherSets: sets('x'), updatedAt: at(1) })], NOON);
    expect([compiled, mutedBy(store)]).toEqual([['d.', 'x'], ['b']]);
    store.gc(NOON + 1000 * HOUR);
    store.merge([silenceOf({ id: 'c', matcherSets: sets('d.') })], NOON);
    expect([compiled, mutedBy(store)]).toEqual([['d.', 'x', 'd.'], ['c']]);
    expect([store.versionIndexSize, store.matcherIndexSize]).toEqual([1, 1]);
  });

  it('counts sets that cannot be compiled separately for the initial state and for later silences', () => {
    const store = storeOf(silenceOf({ matcherSets: [[{ name: 'a', type: '=~', value: '(' }]] }));
    store.merge(
      [silenceOf({ id: 'x', matcherSets: [[{ name: 'a', type: '=~', value: ')' }]] })],
      NOON,
      'load_snapshot',
    );
    expect(store.totals.compileErrors).toEqual({ index: 1, load_snapshot: 1 });
  });
});

describe('a silence whose patterns need too much work', () => {
  const costly: MatcherSet = Array.from({ length: 300 }, (_, index) => ({
    name: 'team',
    type: '=~',
    value: `((\\pL{1,30}7){1,30}|d${index}|.+)`,
  }));
  const cheap: MatcherSet = [{ name: 'team', type: '=', value: 'db' }];
  const storeWith = (...silences: readonly Silence[]): Silences => {
    const store = new Silences(compileMatcher);
    store.merge(silences, NOON);
    return store;
  };

  it('is kept and stays active, but hides nothing, not even by its cheap matchers', () => {
    const silence = silenceOf({ matcherSets: [cheap, costly] });
    const store = storeWith(silence);
    expect(mutedBy(store)).toEqual([]);
    expect(store.query({ states: new Set(['active']) }, NOON)).toEqual([silence]);
    expect(store.unappliedReason(silence.id)).toContain('needs too much work');
  });

  it('applies after a peer gave it simpler matchers, and can be expired', () => {
    const silence = silenceOf({ matcherSets: [costly] });
    const store = storeWith(silence);
    store.merge([silenceOf({ matcherSets: [cheap], updatedAt: at(1) })], NOON);
    expect([mutedBy(store), store.unappliedReason(silence.id), unapplied(store)]).toEqual([
      [silence.id],
      undefined,
      [],
    ]);
    const expired = expireSilence(silence, NOON + MINUTE, settings);
    expect(silenceState(expired ?? silence, NOON + MINUTE)).toBe('expired');
  });

  it('does not apply even if other silences already use all of its patterns', () => {
    const patterns = Array.from({ length: 20 }, (_, index) => ({
      name: 'team',
      type: '=~' as const,
      value: `(\\pL{30}|d.{0,9}${index}|.+)`,
    }));
    const parts = patterns.map((matcher, index) =>
      silenceOf({ id: `part ${index}`, matcherSets: [[matcher]] }),
    );
    const whole = silenceOf({ id: 'whole', matcherSets: [patterns] });
    const store = storeWith(...parts, whole);
    expect(mutedBy(store)).toEqual(parts.map(({ id }) => id).sort());
    expect(unapplied(storeWith(whole, ...parts))).toEqual([whole]);
    expect(unapplied(store)).toEqual([whole]);
  });

  it('applies with hundreds of plain matchers', () => {
    const matcherSets: MatcherSet[] = Array.from({ length: 500 }, (_, index) => [
      { name: 'team', type: '=~', value: `d(b|c${index})` },
      { name: 'zone', type: '!=', value: String(index) },
    ]);
    expect(mutedBy(storeWith(silenceOf({ matcherSets })))).toHaveLength(1);
  });

  it('does not apply when all silences together are too expensive, while ordinary ones still do', () => {
    const heavy = (index: number): MatcherSet[] => [
      [{ name: 'team', type: '=~', value: `\\pL{390}${index}|db` }],
    ];
    const store = storeWith();
    let count = 0;
    while (store.unappliedReasonFor(heavy(count)) === undefined)
      store.merge([silenceOf({ id: `${count}`, matcherSets: heavy(count++) })], NOON);
    expect(count).toBeGreaterThan(100);
    expect(count).toBeLessThan(200);
    store.merge([silenceOf({ id: 'late', matcherSets: heavy(count) })], NOON);
    store.merge(
      [silenceOf({ id: 'usual', matcherSets: [[{ name: 'team', type: '=~', value: '\\bdb' }]] })],
      NOON,
    );
    expect([unapplied(store).map(({ id }) => id), mutedBy(store)]).toEqual([
      ['late'],
      expect.arrayContaining(['usual']),
    ]);
    store.merge([silenceOf({ id: '0', matcherSets: [cheap], updatedAt: at(1) })], NOON);
    store.merge([silenceOf({ id: 'late', matcherSets: heavy(count), updatedAt: at(1) })], NOON);
    expect(unapplied(store)).toEqual([]);
  });

  it('stops applying when its small patterns prove expensive for many alerts, while others still apply', () => {
    // Each state of the regex engine depends on the last 45 characters, so every random name needs new states.
    const small: MatcherSet = Array.from({ length: 40 }, (_, index) => ({
      name: 'pod',
      type: '=~',
      value: `[^z]*[0-7][^z]{${30 + (index % 9)}}\\b|x${index}|.+`,
    }));
    const expensive = silenceOf({ id: 'expensive', matcherSets: [small] });
    const usual = silenceOf({
      id: 'usual',
      matcherSets: [[{ name: 'pod', type: '=~', value: '\\w+-.*' }]],
    });
    const store = storeWith(expensive, usual);
    const bytes = store.memoryBytes;
    const podOf = (index: number): LabelSet =>
      LabelSet.fromObject({ pod: `checkout-${sha1Hex(encodeUtf8(String(index)))}` });
    for (let index = 0; index < 1000; index++) expect(mutedBy(store, NOON, podOf(index))).toContain('usual');
    expect(unapplied(store)).toEqual([expensive]);
    expect(mutedBy(store, NOON, podOf(0))).toEqual(['usual']);
    expect([store.size, store.memoryBytes]).toEqual([2, bytes]);
  });

  it('does not hide an alert with a label that is too long to match, whatever the operator', () => {
    const value = '[ab]*a[ab]{900}\\b';
    const long = LabelSet.fromObject({ alertname: 'ab'.repeat(5000) });
    for (const type of ['=~', '!~'] as const) {
      const store = storeWith(silenceOf({ matcherSets: [[{ name: 'alertname', type, value }]] }));
      expect([type, mutedBy(store, NOON, long)]).toEqual([type, []]);
    }
  });
});

describe('Silences.merge', () => {
  it('keeps the latest update, returns only changes, and rejects expired silences', () => {
    const store = storeOf();
    const [old, young] = [silenceOf(), silenceOf({ updatedAt: at(1), comment: 'young' })];
    expect(store.merge([young, old, young], NOON)).toEqual([young]);
    expect(store.merge([silenceOf({ updatedAt: at(1), comment: 'tie' })], NOON)).toEqual([]);
    expect(store.get(old.id)).toBe(young);
    expect(store.merge([silenceOf({ id: 'gone', expiresAt: at(-1) })], NOON)).toEqual([]);
  });
  it('reaches the same state in whatever order and however often silences arrive', () => {
    const silences = fc.array(
      fc
        .record({ id: fc.constantFrom('1', '2', '3'), version: fc.integer({ min: -9, max: 9 }) })
        .map(({ id, version }) =>
          silenceOf({ id, updatedAt: instantOf(NOON + version), comment: String(version) }),
        ),
    );
    const stateOf = (all: Iterable<Silence>): unknown =>
      [...storeOf(...all).entries()].map(({ id, comment }) => `${id} ${comment}`).sort();
    fc.assert(
      fc.property(silences, silences, silences, (a, b, c) => {
        const state = stateOf([...a, ...b, ...c]);
        expect(stateOf([...c, ...b, ...a, ...b])).toEqual(state);
        expect(stateOf([...storeOf(...a, ...b).entries(), ...c])).toEqual(state);
      }),
    );
  });
});

describe('Silences.query', () => {
  const store = storeOf(
    silenceOf({ id: 'expired early', startsAt: at(-60), endsAt: at(-9) }),
    silenceOf({ id: 'expired late', startsAt: at(-60), endsAt: at(-1) }),
    silenceOf({
      id: 'pending late',
      startsAt: at(9),
      matcherSets: [
        [
          { name: 'a', type: '=~', value: 'b' },
          { name: 'c', type: '=', value: 'd' },
        ],
      ],
    }),
    silenceOf({ id: 'pending soon', startsAt: at(1) }),
    silenceOf({ id: 'active long', endsAt: at(90) }),
    silenceOf({ id: 'active short', endsAt: at(1) }),
  );
  it('lists active silences by end, then pending ones, then expired ones with the latest first', () => {
    expect(store.query({}, NOON).map(({ id }) => id)).toEqual([
      'active short',
      'active long',
      'pending soon',
      'pending late',
      'expired late',
      'expired early',
    ]);
  });
  it('filters by the text of matchers and by state', () => {
    const filter = [{ name: 'c', type: '=', value: 'd' }] as const;
    expect(store.query({ filter }, NOON)).toHaveLength(1);
    expect(store.query({ filter: [...filter, { name: 'a', type: '=', value: 'b' }] }, NOON)).toEqual([]);
    expect(store.query({ states: new Set(['pending']) }, NOON)).toHaveLength(2);
  });
  it('counts by state', () => {
    expect(store.counts(NOON)).toEqual({ active: 2, pending: 2, expired: 2 });
  });
});
