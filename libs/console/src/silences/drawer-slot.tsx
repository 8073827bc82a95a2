import type { ReactElement } from 'react';
import { lazyPage } from '../frame/lazy-page.tsx';
import { PageBoundary } from '../frame/page-boundary.tsx';
import { useKeys } from '../shared/keys.ts';
import { useParameters } from '../shared/page.tsx';
import { DRAWER_PARAMETERS, silenceTarget } from './open.ts';

const Drawer = lazyPage(async () => (await import('./drawer.tsx')).Drawer);

/** Shows the Silence drawer while the address asks for it. */
export function SilenceDrawerSlot(): ReactElement | null {
  const [parameters] = useParameters();
  useKeys({ s: silenceTarget });
  return DRAWER_PARAMETERS.some((name) => parameters.has(name)) ? (
    <PageBoundary>
      <Drawer />
    </PageBoundary>
  ) : null;
}
