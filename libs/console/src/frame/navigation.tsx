import { useRef, type ReactElement } from 'react';
import { Link } from 'wouter';
import { PLACES, type Place } from './places.tsx';

const PHONE_PLACES = 3;

/** On wide screens, the style sheet shows the links of the popover in the bar. */
export function Navigation({ current }: { readonly current: Place | undefined }): ReactElement {
  const further = useRef<HTMLDivElement>(null);
  const linkTo = ({ Badge, name, path }: Place): ReactElement => (
    <Link
      key={path}
      href={path}
      aria-current={path === current?.path ? 'page' : undefined}
      onClick={() => further.current?.togglePopover(false)}
    >
      {name}
      {Badge && <Badge />}
    </Link>
  );
  return (
    <nav className="places" aria-label="Pages">
      {PLACES.slice(0, PHONE_PLACES).map(linkTo)}
      <button type="button" popoverTarget="further-places">
        More
      </button>
      <div id="further-places" popover="auto" ref={further}>
        {PLACES.slice(PHONE_PLACES).map(linkTo)}
      </div>
    </nav>
  );
}
