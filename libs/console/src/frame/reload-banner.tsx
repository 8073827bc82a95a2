import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { TextLink } from '../shared/controls.tsx';
import { replicasQuery } from '../shared/replicas.ts';

/** People who have changed the configuration believe that it runs, so every page says if it does not. */
export const ReloadBanner = (): ReactNode =>
  useQuery(replicasQuery).data?.isReloadRefused === true && (
    <p className="access-banner" role="alert">
      A reload was refused, so an earlier configuration is still in use.{' '}
      <TextLink href="/cluster/configuration">See&nbsp;why</TextLink>
    </p>
  );
