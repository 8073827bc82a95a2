import type { AlertHash, Instant, ReceiverRef } from '@tocsin/model';
import type { ReceiverData } from './receivers.ts';

export interface NflogEntry {
  readonly groupKey: string;
  readonly receiver: ReceiverRef;
  /** When the notification was sent. The latest entry of a key wins. */
  readonly at: Instant;
  /** All alerts of the flush, even if the integration does not send resolved ones. */
  readonly firing: readonly AlertHash[];
  readonly resolved: readonly AlertHash[];
  readonly expiresAt: Instant;
  readonly receiverData: ReceiverData;
  /** The encoded entry without its length prefix. An entry of a foreign peer keeps the bytes that were received. */
  readonly bytes: Uint8Array;
}

/** The mark is among the data of the receiver, because Prometheus Alertmanager accepts any key there. */
const UNCONFIRMED_KEY = 'tocsinUnconfirmed';

/** Whether the message of an entry may not have arrived. */
export const isUnconfirmedEntry = ({ receiverData }: NflogEntry): boolean =>
  receiverData.has(UNCONFIRMED_KEY);

export const markedUnconfirmed = (data: ReceiverData): ReceiverData => new Map(data).set(UNCONFIRMED_KEY, 1n);

/** Returns the data of an entry as the integration gave it. */
export const integrationDataOf = (entry: NflogEntry | undefined): ReceiverData =>
  entry === undefined || entry.receiverData.size === 0
    ? NO_DATA
    : new Map([...entry.receiverData].filter(([key]) => key !== UNCONFIRMED_KEY));
const NO_DATA: ReceiverData = new Map();

/** Shorter lists are searched. */
const INDEXED_FROM_LENGTH = 64;
const indexes = new WeakMap<readonly AlertHash[], ReadonlySet<AlertHash>>();

/** Whether the firing or resolved alerts of an entry contain this one. A long list is indexed when it is first asked. */
export function isListed(hashes: readonly AlertHash[], hash: AlertHash): boolean {
  if (hashes.length < INDEXED_FROM_LENGTH) return hashes.includes(hash);
  let index = indexes.get(hashes);
  if (index === undefined) indexes.set(hashes, (index = new Set(hashes)));
  return index.has(hash);
}

/** `<group key>:<receiver>/<integration>/<index>`. */
export const nflogKey = (groupKey: string, receiver: ReceiverRef): string =>
  `${groupKey}:${receiver.groupName}/${receiver.integration}/${receiver.index}`;
