/** The numbers in the navigation that say where something is wrong. */
import { useQuery } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { isFailing, useReceiverHealth } from '../shared/receiver-health.ts';
import { replicasQuery } from '../shared/replicas.ts';

const badge = (count: number | undefined, meaning: string, className: string): ReactElement | null =>
  count ? (
    <span className={className}>
      {count}
      <span className="hidden"> {meaning}</span>
    </span>
  ) : null;

export const DeliveryBadge = (): ReactElement | null =>
  badge(useReceiverHealth().data?.receivers.filter(isFailing).length, 'failing', 'badge');

export const ClusterBadge = (): ReactElement | null =>
  badge(useQuery(replicasQuery).data?.missing.length, 'missing', 'badge warn');
