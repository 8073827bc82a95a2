/** The contract of `RuleStore`, checked for each implementation. */
import type { RuleChange, RuleStore } from '@tocsin/kernel';
import { afterEach, describe, expect, it } from 'vitest';

export const put = (
  store: RuleStore,
  basedOn: number,
  at: number,
  ...changes: RuleChange[]
): Promise<number> => store.write({ tenant: 't', basedOn, at, by: 'ann', changes });
export const set = (key: string, text: string): RuleChange => ({ key, text });
export const drop = (key: string): RuleChange => ({ key, text: undefined });

/** `create` returns a function that opens the store. Each call is like another replica, with the same rules. */
export function ruleStoreContract(name: string, create: () => Promise<() => RuleStore>): void {
  describe(`${name} keeps the contract of rule stores`, () => {
    const opened: RuleStore[] = [];
    const setUp = async (): Promise<() => RuleStore> => {
      const open = await create();
      return () => {
        const store = open();
        opened.push(store);
        return store;
      };
    };
    afterEach(async () => {
      for (const store of opened.splice(0)) await store.close();
    });

    it('returns all versions of a rule with author and time, even after a deletion', async () => {
      const open = await setUp();
      let store = open();
      expect([await store.revision('t'), await store.load('t', 0)]).toEqual([0, []]);
      expect(await put(store, 0, 10, set('b', 'one'), set('a', '{"x":"\u00e9\\u0000"}'))).toBe(1);
      expect(await put(store, 1, 20, set('b', 'two'))).toBe(2);
      expect(await put(store, 2, 30, drop('b'))).toBe(3);
      expect((await store.revisions?.()) ?? new Map([['t', 3]])).toEqual(new Map([['t', 3]]));
      await store.close();
      store = open();
      expect(await put(store, 3, 40, set('b', 'three'))).toBe(4);
      const versions = await store.versions('t', 'b', 10);
      expect(versions.map(({ at, isDeleted, text, version }) => [version, at, isDeleted, text])).toEqual([
        [4, 40, false, 'three'],
        [3, 30, true, 'two'],
        [2, 20, false, 'two'],
        [1, 10, false, 'one'],
      ]);
      expect(versions[0]).toMatchObject({ key: 'b', by: 'ann', revision: 4 });
      expect(await store.versions('t', 'b', 1)).toHaveLength(1);
      expect((await store.load('t', 0)).map(({ key, text }) => [key, text])).toEqual([
        ['a', '{"x":"\u00e9\\u0000"}'],
        ['b', 'three'],
      ]);
      expect((await store.load('t', 1)).map(({ key }) => key)).toEqual(['b']);
      expect(await store.revision('other')).toBe(0);
    });

    it('accepts one of two simultaneous writes completely and rejects the other', async () => {
      const store = (await setUp())();
      await put(store, 0, 1, set('a', '0'));
      const results = await Promise.allSettled([
        put(store, 1, 2, set('a', '1'), set('b', '1')),
        put(store, 1, 2, set('a', '2'), set('b', '2')),
      ]);
      const refused = results.flatMap((result) =>
        result.status === 'rejected' ? [result.reason as unknown] : [],
      );
      expect(refused).toEqual([expect.objectContaining({ code: 'conflict' })]);
      const texts = (await store.load('t', 0)).map(({ text }) => text);
      expect(texts[0]).toBe(texts[1]);
      expect(await store.revision('t')).toBe(2);
    });

    it('loses no write of replicas that write and forget at the same time', async () => {
      const open = await setUp();
      const [behind, ...replicas] = [open(), open(), open(), open()];
      expect(await behind.revision('t')).toBe(0);
      const increase = async (store: RuleStore, own: string): Promise<void> => {
        const basedOn = await store.revision('t');
        const [a, b] = await store.load('t', 0);
        expect(a?.text).toBe(b?.text);
        const text = String(Number(a?.text ?? 0) + 1);
        await put(store, basedOn, 1, set('a', text), set('b', text), drop(own)).catch((error: unknown) => {
          expect(error).toMatchObject({ code: 'conflict' });
          return increase(store, own);
        });
      };
      await Promise.all(
        replicas.map(async (store, index) => {
          for (let count = 0; count < 5; count++) {
            await increase(store, `own-${index}-${count}`);
            if (index === 0) await store.forget('t', 2);
          }
        }),
      );
      await expect(put(behind, 0, 1, set('a', 'late'))).rejects.toMatchObject({ code: 'conflict' });
      for (const store of [behind, ...replicas, open()]) {
        expect([await store.revision('t'), (await store.load('t', 0))[0]?.text]).toEqual([15, '15']);
        expect(await store.versions('t', 'a', 20)).toHaveLength(15);
      }
    });

    it('forgets rules that were deleted long ago, and never reuses a revision', async () => {
      const open = await setUp();
      let store = open();
      await put(store, 0, 10, set('a', '1'), set('b', '1'), set('c', '1'));
      await put(store, 1, 20, drop('a'));
      await put(store, 2, 30, drop('b'));
      expect(await store.forget('t', 25)).toBe(1);
      expect(await store.forget('t', 25)).toBe(0);
      await store.close();
      store = open();
      expect((await store.load('t', 0)).map(({ isDeleted, key }) => [key, isDeleted])).toEqual([
        ['b', true],
        ['c', false],
      ]);
      expect(await store.versions('t', 'a', 5)).toEqual([]);
      expect(await put(store, 3, 40, set('a', 'again'))).toBe(4);
    });
  });
}
