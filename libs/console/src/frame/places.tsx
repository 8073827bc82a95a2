/** The pages that the navigation lists. Add a page here, and its path to `PAGES` in `alertmanager-http/console`. */
import type { ReactElement } from 'react';
import { Now } from '../now/now.tsx';

export interface Place {
  readonly path: string;
  readonly name: string;
  /** The key that opens it after `g`. */
  readonly key: string;
  /** Use `lazy` for pages that are rarely the first one, so that the first page loads quickly. */
  readonly Page: () => ReactElement;
}

/** In the order of the navigation. Phones show the first three, and the others below "More". */
export const PLACES: readonly Place[] = [{ path: '/', name: 'Now', key: 'n', Page: Now }];
