import { useEffect, type ReactElement } from 'react';
import { lazyPage } from '../frame/lazy-page.tsx';
import { PageBoundary } from '../frame/page-boundary.tsx';
import { useKeys } from '../shared/keys.ts';
import { useParameters } from '../shared/page.tsx';
import { DRAWER_PARAMETERS, silenceTarget } from './open.ts';

const Drawer = lazyPage(async () => (await import('./drawer.tsx')).Drawer);

/** A reason that is typed while the drawer still loads must not trigger the keys of the page behind it. */
function keepFromPage(event: KeyboardEvent): void {
  if (!(event.target instanceof Element) || event.target.closest('dialog') === null) event.stopPropagation();
}

/** Shows the Silence drawer while the address asks for it. */
export function SilenceDrawerSlot(): ReactElement | null {
  const [parameters] = useParameters();
  useKeys({ s: silenceTarget });
  const isOpen = DRAWER_PARAMETERS.some((name) => parameters.has(name));
  useEffect(() => {
    if (isOpen) addEventListener('keydown', keepFromPage, { capture: true });
    return () => removeEventListener('keydown', keepFromPage, { capture: true });
  }, [isOpen]);
  return isOpen ? (
    <PageBoundary>
      <Drawer />
    </PageBoundary>
  ) : null;
}
