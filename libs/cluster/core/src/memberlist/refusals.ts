/** Reasons to refuse traffic from the network: the values of the label `reason` in metrics. */
import type { AppError, HostPort } from '@tocsin/kernel';

export const refusalReasons = [
  /** The bytes have no meaning in this protocol. */
  'invalid',
  /** Too large, or too many. */
  'limit',
  /** Too much from one address. */
  'rate',
  /** Another cluster label. */
  'label',
  /** Not encrypted, or with an unknown key. */
  'encryption',
  /** Not complete in time. */
  'deadline',
] as const;

export type RefusalReason = (typeof refusalReasons)[number];

export type OnRefused = (reason: RefusalReason, from: HostPort, why: string) => void;

export function reasonOf({ code, facts }: AppError): RefusalReason {
  if (facts['reason'] === 'encryption') return 'encryption';
  return code === 'limit' ? 'limit' : 'invalid';
}
