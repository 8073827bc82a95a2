import fc from 'fast-check';
import { decodeSilence, type Silence } from '@tocsin/contracts';
import { alertOf, DAY, HOUR, NOON, silenceOf } from '@tocsin/contracts/testing';
import { addMs, compareInstants, instantOf, type Instant } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { ENDED_SILENCES_MAX, ENDED_SILENCES_MAX_BYTES } from './ended-silences.ts';
import { compileMatcher, expireSilence, setSilence } from './silence-change.ts';
import { Silences } from './silences.ts';
import { settings } from '../testing/silence-settings.ts';

const RETENTION = settings.retentionMs;
const inDays = (days: number): Instant => instantOf(NOON + days * DAY);
const { labels } = alertOf({ alertname: 'A' });
const isMuted = (store: Silences, now: number): boolean =>
  store.mutedBy(labels, labels.fingerprint, now).length > 0;
const storeOf = (...silences: readonly Silence[]): Silences => {
  const store = new Silences(compileMatcher, RETENTION);
  store.merge(silences, NOON);
  return store;
};

const month = silenceOf({ startsAt: inDays(-1), endsAt: inDays(30), updatedAt: inDays(-1) });
const ended = (silence: Silence, now = NOON): Silence => {
  const next = expireSilence(silence, now, settings);
  if (next === undefined) throw new Error('the silence had already ended');
  return next;
};
/** Ends a silence as Alertmanager does: it expires one retention period after its new end. */
const endedElsewhere = (silence: Silence, now = NOON): Silence =>
  silenceOf({
    ...silence,
    endsAt: instantOf(now),
    updatedAt: instantOf(now),
    expiresAt: addMs(instantOf(now), RETENTION),
  });

describe('a silence that was deleted', () => {
  it('does not come back with a replica that was disconnected for longer than the retention', () => {
    const store = storeOf(month);
    store.merge([ended(month)], NOON);
    const later = NOON + RETENTION + DAY;
    store.gc(later);
    expect(store.merge([month], later)).toEqual([]);
    expect(isMuted(store, later)).toBe(false);
  });

  it('does not come back when an Alertmanager deleted it, and peers receive a version that keeps it deleted', () => {
    const store = storeOf(month);
    const [written, ...others] = store.merge([endedElsewhere(month)], NOON);
    expect(others).toEqual([]);
    expect(written).toMatchObject({ endsAt: instantOf(NOON), expiresAt: month.expiresAt });
    expect(decodeSilence(written?.bytes ?? new Uint8Array())).toEqual(written);
    const later = NOON + RETENTION + DAY;
    store.gc(later);
    expect(store.merge([month], later)).toEqual([]);
  });

  it('is no longer listed, counted or limited after the retention, and is forgotten after its original end', () => {
    const store = storeOf(month);
    store.merge([ended(month)], NOON);
    const shown = (now: number): readonly unknown[] => {
      store.gc(now);
      return [store.size, store.memoryBytes > 0, store.query({}, now).length, store.counts(now).expired];
    };
    expect(shown(NOON + RETENTION - 1)).toEqual([1, true, 1, 1]);
    expect(shown(NOON + RETENTION)).toEqual([0, false, 0, 0]);
    expect(store.get(month.id)).toBeUndefined();
    expect(
      setSilence(store, { ...month, id: '' }, NOON + RETENTION, () => 'new', { ...settings, maxSilences: 1 })
        .id,
    ).toBe('new');
    const forgotten = NOON + 30 * DAY + RETENTION;
    store.gc(forgotten);
    expect(store.merge([{ ...month, expiresAt: inDays(99) }], forgotten)).toHaveLength(1);
  });

  it('is not listed after a restart either', () => {
    const store = new Silences(compileMatcher, RETENTION);
    const later = NOON + RETENTION + DAY;
    expect(store.merge([ended(month)], later, 'load_snapshot')).toHaveLength(1);
    expect([store.size, store.merge([month], later)]).toEqual([0, []]);
  });

  it('never mutes again, whichever versions of it return, in any order and at any time', () => {
    const change = fc.record({
      afterMs: fc.integer({ min: 1, max: 3 * DAY }),
      lastsMs: fc.integer({ min: 0, max: 40 * DAY }),
      isOurs: fc.boolean(),
    });
    const delivery = fc.record({ afterMs: fc.integer({ min: 0, max: 10 * DAY }), which: fc.nat(9) });
    fc.assert(
      fc.property(
        fc.array(change, { minLength: 1, maxLength: 4 }),
        fc.array(delivery, { maxLength: 12 }),
        (changes, deliveries) => {
          const store = storeOf(month);
          const versions = [month];
          let now = NOON;
          for (const { afterMs, lastsMs, isOurs } of changes) {
            now += afterMs;
            const known = versions.at(-1) ?? month;
            const next = silenceOf({
              ...known,
              endsAt: instantOf(now + lastsMs),
              updatedAt: instantOf(now),
              expiresAt: addMs(instantOf(now + lastsMs), RETENTION),
            });
            versions.push(
              isOurs && compareInstants(known.endsAt, instantOf(now)) > 0 ? ended(known, now) : next,
            );
            store.merge(versions.slice(-1), now);
          }
          const last = versions.at(-1) ?? month;
          for (const { afterMs, which } of deliveries) {
            now += afterMs;
            store.gc(now);
            store.merge([versions[which % versions.length] ?? month], now);
            expect(isMuted(store, now)).toBe(compareInstants(last.endsAt, instantOf(now)) > 0);
          }
        },
      ),
    );
  });
});

describe('ended silences beyond the limit', () => {
  const many = (count: number, comment = ''): Silence[] =>
    Array.from({ length: count }, (_, index) =>
      ended(silenceOf({ ...month, id: `silence ${index}`, comment }), NOON + index),
    );
  const later = NOON + RETENTION + DAY;

  it('are forgotten oldest first, and every member is asked to do the same', () => {
    const silences = many(ENDED_SILENCES_MAX + 2);
    const store = storeOf(...silences);
    const peer = storeOf(...silences);
    const released = store.gc(later);
    expect(released.map(({ id }) => id)).toEqual(['silence 0', 'silence 1']);
    expect(released).toMatchObject([{ expiresAt: instantOf(later + HOUR) }, {}]);
    expect(peer.merge(released, later)).toEqual(released);
    expect(peer.gc(later)).toEqual([]);
    expect(peer.merge([{ ...month, id: 'silence 2' }], later)).toEqual([]);
  });

  it('are limited in bytes, too', () => {
    const silences = many(100, 'x'.repeat(ENDED_SILENCES_MAX_BYTES / 64));
    const released = storeOf(...silences).gc(later);
    expect(released.length).toBeGreaterThanOrEqual(36);
    expect(released.length).toBeLessThan(40);
  });
});
