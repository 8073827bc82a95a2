/** The contracts of the stores that cells share, which each implementation must pass. */
import { describe, expect, it } from 'vitest';
import type { LeaseStore, SharedStateStore, StateRow } from '@tocsin/kernel';
import { aRow, comparable } from './state-store.contract.ts';

const HOUR = 3_600_000;

interface LeaseHarness {
  readonly store: LeaseStore;
  /** Lets this much time pass on the clock of the store. */
  readonly pass: (ms: number) => Promise<unknown>;
}

export function leaseStoreContract(title: string, create: () => Promise<LeaseHarness>): void {
  describe(`${title} keeps the contract of lease stores`, () => {
    const lease = (name: string, text = '') => ({ name, text });
    const inHours = async (store: LeaseStore): Promise<readonly string[]> =>
      (await store.renew([])).map(({ name, text, ageMs }) => `${name} ${text} ${Math.floor(ageMs / HOUR)}`);

    it('returns all leases with their newest texts and their ages', async () => {
      const { store, pass } = await create();
      await store.renew([lease('b', 'first'), lease('a', 'first')]);
      await pass(2 * HOUR);
      expect(await store.renew([lease('b', 'second')])).toMatchObject([
        lease('a', 'first'),
        { ...lease('b', 'second'), ageMs: 0 },
      ]);
      await pass(HOUR);
      expect(await inHours(store)).toEqual(['a first 3', 'b second 1']);
    });

    it('forgets a lease when it is removed, or a day after its last renewal', async () => {
      const { store, pass } = await create();
      await store.renew([lease('old'), lease('removed'), lease('returns')]);
      await store.remove('removed');
      await store.remove('unknown');
      await pass(23 * HOUR);
      expect(await inHours(store)).toEqual(['old  23', 'returns  23']);
      await pass(HOUR);
      expect(await store.renew([lease('returns')])).toEqual([{ ...lease('returns'), ageMs: 0 }]);
      await pass(-HOUR);
      expect(await inHours(store)).toEqual(['returns  0']);
    });

    it('renews the same leases for many callers at once, in any order', async () => {
      const { store } = await create();
      const leases = Array.from({ length: 2_000 }, (_, index) => lease(`lease ${index}`));
      const calls = Array.from({ length: 8 }, (_, index) => (index % 2 === 0 ? leases : leases.toReversed()));
      for (const all of await Promise.all(calls.map((each) => store.renew(each))))
        expect(all).toHaveLength(2_000);
    });
  });
}

export function sharedStateStoreContract(name: string, create: () => Promise<SharedStateStore>): void {
  describe(`${name} keeps the contract of shared state stores`, () => {
    const of = (tenant: string, key: string, epoch?: number): StateRow => aRow(key, { tenant, epoch });
    const keys = async (store: SharedStateStore): Promise<readonly string[]> =>
      (await store.load('alert', 0)).map(({ key }) => key).sort();

    it('leaves out merged rows with an old epoch, and stores the others', async () => {
      const store = await create();
      await store.claim('a', 2);
      await store.claim('a', 1);
      await store.claim('', 2);
      await store.merge('alert', [
        of('a', 'old', 1),
        { ...of('a', 'old with a rounded expiry', 1), expiresAtMs: 2_000.5 },
        of('', 'old of the default tenant', 1),
        of('a', 'current', 2),
        of('a', 'later', 3),
        of('a', 'without'),
        of('b', 'unclaimed', 1),
      ]);
      expect(await keys(store)).toEqual(['current', 'later', 'unclaimed', 'without']);
    });

    it('leaves out removals with an old epoch, and carries out the others', async () => {
      const store = await create();
      const rows = [of('a', 'old', 1), of('a', 'current', 2), of('a', 'without'), of('b', 'unclaimed', 1)];
      await store.merge('alert', rows);
      await store.claim('a', 2);
      await store.remove('alert', rows);
      expect(await keys(store)).toEqual(['old']);
    });

    it('loads all unexpired rows of one tenant and kind, without their epochs', async () => {
      const store = await create();
      const names = ['', 'x'.repeat(2_000), ...Array.from({ length: 5_100 }, (_, index) => String(index))];
      await store.merge('alert', [
        ...names.map((key) => of('b', key, 1)),
        { ...of('b', 'expired', 1), expiresAtMs: 10 },
        of('', 'before'),
        of('bb', 'after'),
      ]);
      await store.merge('silence', [of('b', 'other kind')]);
      expect(comparable(await store.loadTenant('alert', 'b', 10))).toStrictEqual(
        comparable(names.map((key) => aRow(key, { tenant: 'b' }))),
      );
      expect(await store.loadTenant('alert', '', 10)).toMatchObject([{ key: 'before' }]);
    });
  });
}
