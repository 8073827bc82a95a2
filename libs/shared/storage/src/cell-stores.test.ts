import type { WallMs } from '@tocsin/kernel';
import { leaseStoreContract, sharedStateStoreContract } from './testing/cell-stores.contract.ts';
import { memoryLeaseStore } from './memory-lease-store.ts';
import { memoryStateStore } from './memory-state-store.ts';

leaseStoreContract('the store in memory', () => {
  let now = 0;
  const store = memoryLeaseStore({ wall: () => now as WallMs });
  return Promise.resolve({ store, pass: (ms) => Promise.resolve((now += ms)) });
});

sharedStateStoreContract('the store in memory', () => Promise.resolve(memoryStateStore()));
