import fc from 'fast-check';
import { decodeNflogEntry, nflogKey, type NflogEntry } from '@tocsin/contracts';
import { DAY, entryOf, hashOf, HOUR, MINUTE, NOON } from '@tocsin/contracts/testing';
import { addMs, instantOf, msOf, LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { decide } from './dedup.ts';
import { Nflog, nflogEntryFor, type Notified } from './nflog.ts';
import { notificationId } from './notification-id.ts';

const receiver = { groupName: 'team', integration: 'webhook', index: 0 };
const groupKey = '{}:{alertname="A"}';
const notified = (over: Partial<Notified> = {}): Notified => ({
  groupKey,
  receiver,
  now: NOON,
  firing: [hashOf(1)],
  resolved: [],
  receiverData: new Map(),
  repeatIntervalMs: 4 * HOUR,
  retentionMs: 5 * DAY,
  replaces: undefined,
  ...over,
});

describe('nflogEntryFor', () => {
  it('expires after two repeat intervals, or after the retention when that is shorter', () => {
    expect(nflogEntryFor(notified()).expiresAt).toEqual(instantOf(NOON + 8 * HOUR));
    expect(nflogEntryFor(notified({ repeatIntervalMs: 10 * DAY })).expiresAt).toEqual(
      instantOf(NOON + 5 * DAY),
    );
  });
  it('encodes the entry in its bytes', () => {
    const entry = nflogEntryFor(
      notified({ resolved: ['ffffffffffffffff'], receiverData: new Map([['threadTs', '1.2']]) }),
    );
    expect(decodeNflogEntry(entry.bytes)).toEqual(entry);
  });
  it('is later than the entry it replaces, even within the same millisecond', () => {
    const replaces = entryOf({ at: addMs(instantOf(NOON), 0.5) });
    expect(nflogEntryFor(notified({ replaces })).at).toEqual({
      ...instantOf(NOON),
      nanos: instantOf(NOON).nanos + 500_001,
    });
    expect(msOf(nflogEntryFor(notified({ replaces: entryOf({ at: instantOf(NOON - 1) }) })).at)).toBe(NOON);
  });
  it('has the same time for the same alerts in any order, and another one in that millisecond for other alerts', () => {
    const [a, b] = [hashOf(1), hashOf(2)];
    const at = (firing: string[], resolved: string[] = []) =>
      nflogEntryFor(notified({ firing, resolved })).at;
    expect(at([a, b])).toEqual(at([b, a]));
    const times = [at([a]), at([b]), at([a, b]), at([a], [b]), at([b], [a]), at([], [a, b])];
    expect(new Set(times.map(({ nanos }) => nanos)).size).toBe(times.length);
    expect(new Set(times.map(msOf))).toEqual(new Set([NOON]));
  });
  it('expires no earlier than the entry it replaces, which could otherwise come back and hide new alerts', () => {
    const replaces = entryOf({ at: instantOf(NOON - HOUR) });
    const ended = nflogEntryFor(notified({ replaces, firing: [], repeatIntervalMs: 10 * MINUTE }));
    const log = new Nflog();
    log.log(ended);
    log.gc(NOON + HOUR);
    expect(log.merge([replaces], NOON + HOUR)).toEqual([]);
  });
});

describe('Nflog', () => {
  it('returns what was logged for a group and integration', () => {
    const log = new Nflog();
    const entry = nflogEntryFor(notified());
    expect(log.log(entry)).toBe(true);
    expect(log.get(groupKey, receiver)).toBe(entry);
    expect(log.get(groupKey, { ...receiver, index: 1 })).toBeUndefined();
  });
  it('replaces the entry of a peer whose clock is ahead, and that peer accepts the new one', () => {
    const [log, peer] = [new Nflog(), new Nflog()];
    const ahead = entryOf({ at: instantOf(NOON + 60_000) });
    for (const each of [log, peer]) each.merge([ahead], NOON);
    const ours = nflogEntryFor(notified({ replaces: ahead }));
    expect(log.log(ours)).toBe(true);
    expect(log.get(groupKey, receiver)).toBe(ours);
    expect(peer.merge([ours], NOON)).toEqual([ours]);
  });
  it('does not log an entry that is older than the one it holds', () => {
    const log = new Nflog();
    const young = entryOf({ at: instantOf(NOON + 1) });
    log.merge([young], NOON);
    expect(log.log(entryOf())).toBe(false);
    expect(log.get(groupKey, receiver)).toBe(young);
  });
  it('replaces an entry that a peer wrote in the same millisecond, and the peer accepts the new one', () => {
    const [log, peer] = [new Nflog(), new Nflog()];
    const theirs = entryOf({ at: addMs(instantOf(NOON), 0.7) });
    for (const each of [log, peer]) each.merge([theirs], NOON);
    const ours = nflogEntryFor(notified({ replaces: theirs }));
    expect(log.log(ours)).toBe(true);
    expect(peer.merge([ours], NOON)).toEqual([ours]);
  });
  it('keeps the newer entry and reports only changes, so that gossip comes to an end', () => {
    const log = new Nflog();
    const [old, young] = [entryOf(), entryOf({ at: instantOf(NOON + 1) })];
    expect(log.merge([young, old, young], NOON)).toEqual([young]);
    expect(log.merge([old, young], NOON)).toEqual([]);
    expect(log.get(groupKey, receiver)).toBe(young);
  });
  it('keeps its own entry when that of a peer has the same time', () => {
    const log = new Nflog();
    const [mine, theirs] = [entryOf(), entryOf({ firing: [hashOf(9)] })];
    log.merge([mine], NOON);
    expect(log.merge([theirs], NOON)).toEqual([]);
    expect(log.get(groupKey, receiver)).toBe(mine);
  });
  it('rejects expired entries and forgets entries when they expire', () => {
    const log = new Nflog();
    const entry = entryOf({ expiresAt: instantOf(NOON + 1) });
    expect(log.merge([entry], NOON + 2)).toEqual([]);
    log.merge([entry], NOON + 1);
    expect(log.gc(NOON)).toEqual([]);
    expect(log.size).toBe(1);
    expect(log.gc(NOON + 1)).toEqual([entry]);
    expect(log.size).toBe(0);
  });
  it('rejects new keys from peers at its limit, but never its own entries or updates', () => {
    const log = new Nflog(1);
    const entry = entryOf();
    log.merge([entry, entryOf({ groupKey: 'other' })], NOON);
    expect([log.size, log.refused]).toEqual([1, 1]);
    expect(log.merge([entryOf({ at: instantOf(NOON + 1) })], NOON)).toHaveLength(1);
    expect(log.log(nflogEntryFor(notified({ groupKey: 'own' })))).toBe(true);
    expect(log.size).toBe(2);
  });

  // Entries with equal times are equal here, because the first one to arrive wins such a tie on purpose.
  const entries = fc.array(
    fc.record({ key: fc.nat(3), offset: fc.integer({ min: -5, max: 5 }) }).map(({ key, offset }) =>
      entryOf({
        groupKey: `g${key}`,
        at: instantOf(NOON + offset),
        firing: [hashOf(key * 100 + offset + 5)],
      }),
    ),
    { maxLength: 12 },
  );
  const stateOf = (...batches: readonly (readonly NflogEntry[])[]): unknown => {
    const log = new Nflog();
    for (const batch of batches) log.merge(batch, NOON);
    const sorted = [...log.entries()].sort((a, b) => (a.groupKey < b.groupKey ? -1 : 1));
    return sorted.map(({ groupKey: key, at, firing }) => [key, at, firing]);
  };
  it('reaches the same state in whatever order and however often entries arrive', () => {
    fc.assert(
      fc.property(entries, entries, entries, (a, b, c) => {
        const state = stateOf(a, b, c);
        expect(stateOf(c, b, a)).toEqual(state);
        expect(stateOf([...b, ...a, ...c, ...a], b)).toEqual(state);
        expect(stateOf([...stateEntries(a, b)], c)).toEqual(state);
      }),
    );
  });
  const stateEntries = (...batches: readonly (readonly NflogEntry[])[]): Iterable<NflogEntry> => {
    const log = new Nflog();
    for (const batch of batches) log.merge(batch, NOON);
    return log.entries();
  };

  it('keeps every replica quiet that learns of a notification before its turn', () => {
    const hashes = fc.uniqueArray(fc.nat(9).map(hashOf), { minLength: 1, maxLength: 6 });
    fc.assert(
      fc.property(hashes, fc.nat(6), fc.boolean(), (all, count, sendResolved) => {
        const [first, second] = [new Nflog(), new Nflog()];
        const batch = { firing: new Set(all.slice(0, count)), resolved: new Set(all.slice(count)) };
        const question = { ...batch, sendResolved, repeatIntervalMs: 4 * HOUR, nowMs: NOON };
        if (!decide({ ...question, entry: first.get(groupKey, receiver) }).send) return;
        const entry = nflogEntryFor(notified({ firing: [...batch.firing], resolved: [...batch.resolved] }));
        first.log(entry);
        second.merge([decodeNflogEntry(entry.bytes)], NOON);
        expect(decide({ ...question, entry: second.get(groupKey, receiver) }).send).toBe(false);
      }),
    );
  });
});

describe('notificationId', () => {
  const parts = {
    tenant: '',
    groupKey,
    receiver,
    entry: undefined,
    firing: [hashOf(1), hashOf(2)],
    resolved: [hashOf(3)],
  };
  it('is the same on every replica, whatever the order of the alerts', () => {
    expect(notificationId(parts)).toMatch(/^[0-9a-f]{64}$/);
    expect(notificationId({ ...parts, firing: new Set([hashOf(2), hashOf(1)]) })).toBe(notificationId(parts));
  });
  it('stays the same in all versions, since stored IDs and keys of receivers depend on it', () => {
    expect(notificationId(parts)).toBe(GOLDEN);
    const firing = Array.from({ length: 1_000 }, (_, n) => LabelSet.fromObject({ n: `${n}` }).hash);
    expect(notificationId({ ...parts, firing, resolved: firing.slice(0, 9) })).toBe(GOLDEN_OF_MANY);
  });
  it('differs when any part differs, even when text only moves from one part to the next', () => {
    const others = [
      { ...parts, tenant: '1' },
      { ...parts, tenant: '{', groupKey: groupKey.slice(1) },
      { ...parts, receiver: { ...receiver, index: 1 } },
      { ...parts, receiver: { ...receiver, groupName: 'teamweb', integration: 'hook' } },
      { ...parts, entry: { at: instantOf(0.000001) } },
      { ...parts, entry: { at: instantOf(1000) } },
      { ...parts, firing: [hashOf(1)], resolved: [hashOf(2), hashOf(3)] },
      { ...parts, firing: [], resolved: [] },
    ];
    expect(new Set([parts, ...others].map(notificationId)).size).toBe(others.length + 1);
  });
  it('treats a missing entry as time 0', () => {
    expect(notificationId({ ...parts, entry: { at: instantOf(0) } })).toBe(notificationId(parts));
  });
});

const GOLDEN = 'aa7812b558953dbb705446c0fdb309a122e6365b863ba6be2ca4e47ef8d74c57';
const GOLDEN_OF_MANY = 'bd36d794e5192394846797c7e492127b58b584f6de22156ce1ba9e6f45c3add7';

describe('nflogKey', () => {
  it('is the same key that Alertmanager uses', () => {
    expect(nflogKey(LabelSet.empty.toString(), receiver)).toBe('{}:team/webhook/0');
  });
});
