/** Merging gives the same result in every replica, whatever the order of the entries. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ChannelEntry } from '../port.ts';
import { plainCodec, plainEntry } from '../testing/plain-channel.ts';
import { chooseEntry, isExpired, isNewer } from './entry-rules.ts';
import { decodeFullState } from './part.ts';
import { MAX_UNUSED_CHANNELS, MAX_UNUSED_ENTRIES, Replicas } from './replicas.ts';

const NOW = 1_000_500;
const entry = fc
  .record({
    key: fc.constantFrom('a', 'b', 'c', 'd'),
    seconds: fc.nat(5),
    nanos: fc.nat(3),
    // Some have expired at NOW, which is second 1000.5.
    expirySeconds: fc.integer({ min: 998, max: 1003 }),
  })
  // Entries with the same timestamp are always equal, so the payload depends on the timestamp.
  .map((given) => plainEntry({ ...given, expirySeconds: 998 + ((given.seconds * 7 + given.nanos) % 6) }));

const stateOf = (replicas: Replicas): ChannelEntry[] =>
  decodeFullState(replicas.fullState())
    .flatMap(({ data }) => plainCodec.split(data))
    .toSorted((left, right) => (left.key < right.key ? -1 : 1));

const merged = (...batches: readonly ChannelEntry[][]): Replicas => {
  const replicas = new Replicas(['nfl']);
  for (const batch of batches) replicas.merge('nfl', batch, NOW);
  return replicas;
};

describe('merging', () => {
  it('gives the same result in any order and with repeated entries', () => {
    fc.assert(
      fc.property(fc.array(entry, { maxLength: 30 }), fc.infiniteStream(fc.nat()), (entries, order) => {
        const shuffled = entries
          .map((one) => ({ one, rank: order.next().value as number }))
          .toSorted((left, right) => left.rank - right.rank)
          .map(({ one }) => one);
        expect(stateOf(merged(shuffled, entries, shuffled))).toEqual(stateOf(merged(entries)));
      }),
    );
  });

  it('gives the same result for single entries and a full state', () => {
    fc.assert(
      fc.property(fc.array(entry), fc.array(entry), (left, right) => {
        const whole = merged(left, right);
        const viaState = merged(right);
        for (const { data } of decodeFullState(merged(left).fullState()))
          viaState.merge('nfl', plainCodec.split(data), NOW);
        expect(stateOf(viaState)).toEqual(stateOf(whole));
      }),
    );
  });

  it('returns exactly the entries that were new', () => {
    fc.assert(
      fc.property(fc.array(entry), fc.array(entry), (left, right) => {
        const replicas = merged(left);
        const before = new Map(stateOf(replicas).map((one) => [one.key, one]));
        const { changed } = replicas.merge('nfl', right, NOW);
        for (const one of changed) {
          const kept = before.get(one.key);
          expect(kept === undefined || isNewer(one, kept)).toBe(true);
        }
        const touched = new Set(changed.map(({ key }) => key));
        for (const one of stateOf(replicas))
          if (!touched.has(one.key)) expect(one).toEqual(before.get(one.key));
      }),
    );
  });

  it('never accepts expired entries, and removes entries that expire', () => {
    const replicas = new Replicas(['sil']);
    const gone = plainEntry({ key: 'gone', seconds: 9, expirySeconds: 1000 });
    const short = plainEntry({ key: 'short', seconds: 9, expirySeconds: 1001 });
    const long = plainEntry({ key: 'long', seconds: 9, expirySeconds: 2000 });
    expect(replicas.merge('sil', [gone, short, long], NOW).changed.map(({ key }) => key)).toEqual([
      'short',
      'long',
    ]);
    replicas.collectGarbage(1_001_001);
    expect(replicas.get('sil', 'short')).toBeUndefined();
    expect(replicas.get('sil', 'long')).toBeDefined();
    expect(stateOf(replicas)).toHaveLength(1);
  });

  it('copies entries, so that packets can be freed', () => {
    const packet = new Uint8Array(1000);
    const one = {
      ...plainEntry({ key: 'a', seconds: 1, expirySeconds: 2000 }),
      bytes: packet.subarray(10, 20),
    };
    const replicas = merged([one]);
    expect(replicas.get('nfl', 'a')?.bytes.buffer.byteLength).toBe(10);
  });

  it('limits a state that peers would refuse to its newest entries', () => {
    const replicas = new Replicas(['nfl']);
    const payload = new Uint8Array(1024 * 1024);
    for (let seconds = 1; seconds <= 30; seconds++)
      replicas.merge('nfl', [plainEntry({ key: `k${seconds}`, seconds, expirySeconds: 2000, payload })], NOW);
    const state = replicas.fullState();
    expect(state.length).toBeLessThanOrEqual(20 * 1024 * 1024);
    const seconds = decodeFullState(state)
      .flatMap(({ data }) => plainCodec.split(data))
      .map((one) => one.seconds);
    expect(Math.min(...seconds)).toBe(30 - seconds.length + 1);
    expect(seconds.length).toBeGreaterThanOrEqual(19);
  });
});

describe('a channel that is not used here', () => {
  const one = plainEntry({ key: 'a', seconds: 1, expirySeconds: 2000 });

  it('is kept for peers, and returned when it is used', () => {
    const replicas = new Replicas(['sil']);
    replicas.merge('silences:7', [one], NOW);
    expect(stateOf(replicas)).toEqual([one]);
    expect(replicas.use('silences:7')).toMatchObject([one]);
    replicas.collectGarbage(NOW);
    expect(stateOf(replicas)).toEqual([one]);
  });

  it('takes no capacity from used channels, however many a peer invents', () => {
    const replicas = new Replicas(['sil']);
    let refused = 0;
    for (let index = 0; index < MAX_UNUSED_CHANNELS + 5; index++)
      refused += replicas.merge(`silences:${index}`, [one], NOW).refused;
    expect(refused).toBe(5);
    const many = Array.from({ length: MAX_UNUSED_ENTRIES }, (_, index) => ({ ...one, key: String(index) }));
    expect(replicas.merge('silences:0', many, NOW).refused).toBe(MAX_UNUSED_CHANNELS);
    expect(replicas.merge('sil', [one], NOW)).toMatchObject({ changed: [one], refused: 0 });
    replicas.use('silences:late');
    expect(replicas.merge('silences:late', [one], NOW).refused).toBe(0);
  });

  it('is removed with its last entry', () => {
    const replicas = new Replicas([]);
    for (let index = 0; index < MAX_UNUSED_CHANNELS; index++) replicas.merge(`silences:${index}`, [one], NOW);
    replicas.collectGarbage(3_000_000);
    expect(replicas.merge('silences:new', [one], NOW).refused).toBe(0);
  });
});

describe('rules for entries', () => {
  it('replace an entry with a timestamp one nanosecond later, but not with an equal one', () => {
    const kept = plainEntry({ key: 'a', seconds: 5, nanos: 7, expirySeconds: 2000 });
    const same = plainEntry({ key: 'a', seconds: 5, nanos: 7, expirySeconds: 3000 });
    const newer = plainEntry({ key: 'a', seconds: 5, nanos: 8, expirySeconds: 2000 });
    expect(chooseEntry(kept, same, NOW)).toBe(kept);
    expect(chooseEntry(kept, newer, NOW)).toBe(newer);
    expect(chooseEntry(newer, kept, NOW)).toBe(newer);
    expect(chooseEntry(undefined, kept, NOW)).toBe(kept);
  });

  it('accept an entry that expires at this very moment', () => {
    const one = { ...plainEntry({ key: 'a', seconds: 1, expirySeconds: 1000 }), expiryNanos: 500_000_000 };
    expect(isExpired(one, 1_000_500)).toBe(false);
    expect(isExpired(one, 1_000_501)).toBe(true);
    expect(chooseEntry(undefined, one, 1_000_501)).toBeUndefined();
  });
});
