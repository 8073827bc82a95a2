import type { Configuration, ReceiverConfig } from '@tocsin/alertmanager-config';
import type { NflogEntry } from '@tocsin/contracts';
import type { ReceiverRef } from '@tocsin/model';
import type { Nflog } from './nflog.ts';

/** Returns a receiver, its fallback, the fallback of that, and so on. */
export type FallbackChainOf = (name: string | undefined) => readonly ReceiverConfig[];

export function fallbackChains({ receivers }: Configuration): FallbackChainOf {
  const byName = new Map(receivers.map((receiver) => [receiver.name, receiver]));
  const chainOf: FallbackChainOf = (name) => {
    const receiver = byName.get(name ?? '');
    return receiver === undefined ? [] : [receiver, ...chainOf(receiver.fallback)];
  };
  return chainOf;
}

/** Returns the names that the integrations of a receiver have in the notification log. */
export const refsOf = ({ name, integrations }: ReceiverConfig): readonly ReceiverRef[] =>
  integrations.map(({ integration, index }) => ({ groupName: name, integration, index }));

/** Returns the log entries that a group has under these names. */
export const entriesOf = (
  nflog: Nflog,
  groupKey: string,
  refs: readonly ReceiverRef[],
): readonly NflogEntry[] => refs.flatMap((ref) => nflog.get(groupKey, ref) ?? []);
