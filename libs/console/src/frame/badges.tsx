/** The signs in the navigation that say where something is wrong, or unknown. */
import { useQuery } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { useReceiverHealth } from '../shared/receiver-health.ts';
import { isFailing } from '../shared/receiver-words.ts';
import { replicasQuery } from '../shared/replicas.ts';

const badge = (sign: number | string | undefined, meaning: string, className: string): ReactElement | null =>
  sign ? (
    <span className={className}>
      {sign}
      <span className="hidden"> {meaning}</span>
    </span>
  ) : null;

const UNKNOWN = badge('?', 'unknown', 'badge warn');

export function DeliveryBadge(): ReactElement | null {
  const { data, error } = useReceiverHealth();
  return error === null ? badge(data?.receivers.filter(isFailing).length, 'failing', 'badge') : UNKNOWN;
}

export function ClusterBadge(): ReactElement | null {
  const { data, error } = useQuery(replicasQuery);
  if (error !== null) return UNKNOWN;
  return (
    badge(data?.missing.length, 'missing', 'badge warn') ??
    badge(data?.isDatabaseUnreachable ? '!' : '', 'database unreachable', 'badge warn')
  );
}
