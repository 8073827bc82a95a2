/** The pages that the navigation lists. Add a page here, and to `pages.ts` in `alertmanager/console`. */
import type { ComponentType } from 'react';
import { Now } from '../now/now.tsx';
import { RulesBadge } from '../rules/badge.tsx';
import { ClusterBadge, DeliveryBadge } from './badges.tsx';
import { lazyPage } from './lazy-page.tsx';

export interface Place {
  /** The page also gets all paths below this one, which it reads with `useRoute`. */
  readonly path: string;
  readonly name: string;
  /** The key that opens it after `g`. */
  readonly key: string;
  /** Use `lazyPage`, so that the first page loads quickly. */
  readonly Page: ComponentType;
  /** Follows the name in the navigation, for example with the number of things that fail. */
  readonly Badge?: ComponentType;
  /** The page fills the window, without the navigation. */
  readonly isFrameless?: boolean;
}

/** In the order of the navigation. Phones show the first three, and the others below "More". */
export const PLACES: readonly Place[] = [
  { path: '/', name: 'Now', key: 'n', Page: Now },
  {
    path: '/delivery',
    name: 'Delivery',
    key: 'd',
    Page: lazyPage(async () => (await import('../delivery/delivery.tsx')).Delivery),
    Badge: DeliveryBadge,
  },
  {
    path: '/silences',
    name: 'Silences',
    key: 's',
    Page: lazyPage(async () => (await import('../silences/silences.tsx')).Silences),
  },
  {
    path: '/rules',
    name: 'Rules',
    key: 'r',
    Page: lazyPage(async () => (await import('../rules/rules.tsx')).Rules),
    Badge: RulesBadge,
  },
  {
    path: '/contact-points',
    name: 'Contact points',
    key: 'p',
    Page: lazyPage(async () => (await import('../contact-points/contact-points.tsx')).ContactPoints),
  },
  {
    path: '/cluster',
    name: 'Cluster',
    key: 'c',
    Page: lazyPage(async () => (await import('../cluster/cluster.tsx')).Cluster),
    Badge: ClusterBadge,
  },
  {
    path: '/lab',
    name: 'Lab',
    key: 'l',
    Page: lazyPage(async () => (await import('../lab/lab.tsx')).Lab),
  },
  {
    path: '/history',
    name: 'History',
    key: 'y',
    Page: lazyPage(async () => (await import('../history/history.tsx')).History),
  },
  {
    path: '/handover',
    name: 'Handover',
    key: 'h',
    Page: lazyPage(async () => (await import('../handover/handover.tsx')).Handover),
  },
  {
    path: '/wall',
    name: 'Wall',
    key: 'w',
    Page: lazyPage(async () => (await import('../wall/wall.tsx')).Wall),
    isFrameless: true,
  },
];

export const placeAt = (location: string): Place | undefined =>
  PLACES.find(({ path }) => location === path || location.startsWith(`${path}/`));
