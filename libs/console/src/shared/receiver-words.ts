/** Says how receivers are doing. A receiver that was never used is not known to work. */
import type { ReceiverHealth, ReceiversHealth } from '@tocsin/api';
import { counted } from './words.ts';

export const isFailing = ({ state }: Pick<ReceiverHealth, 'state'>): boolean =>
  state === 'refused' || state === 'failing' || state === 'paused';

export function receiversSummary({
  missingReplicas,
  receivers,
}: Pick<ReceiversHealth, 'missingReplicas'> & {
  readonly receivers: readonly Pick<ReceiverHealth, 'state'>[];
}): string {
  const are = (count: number): string => `${counted(count, 'receiver')} ${count === 1 ? 'is' : 'are'}`;
  const countOf = (wanted: ReceiverHealth['state']): number =>
    receivers.filter(({ state }) => state === wanted).length;
  const failing = receivers.filter(isFailing).length;
  if (failing > 0) return `${are(failing)} failing`;
  if (countOf('unconfirmed') > 0)
    return `Messages to ${counted(countOf('unconfirmed'), 'receiver')} are unconfirmed`;
  if (missingReplicas.length > 0) return 'No failure is known, but not all replicas answered';
  if (countOf('working') === 0) return 'Nothing was sent yet, so no receiver is known to work';
  return `No receiver is failing${countOf('unused') > 0 ? `; ${are(countOf('unused'))} untried` : ''}`;
}
