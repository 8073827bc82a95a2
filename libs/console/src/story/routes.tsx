import type { Explanation } from '@tocsin/api';
import type { ReactElement } from 'react';

type Tried = Explanation['routing'][number];

/** The tree of routes as the alert went through it, with the matcher that refused it. */
export const Routes = ({ routing }: Pick<Explanation, 'routing'>): ReactElement => (
  <ol className="routes">
    {routing.map((route) => (
      <li
        key={route.routeId}
        className={route.outcome === 'matched' ? 'matched' : undefined}
        style={{ marginLeft: route.depth * 18 }}
      >
        <code>{route.matchers.length === 0 ? 'all alerts' : route.matchers.join(', ')}</code>
        {route.outcome === 'matched' && <b>→ {route.receiver}</b>}
        <span>{reasonOf(route)}</span>
      </li>
    ))}
  </ol>
);

function reasonOf({ continue: goesOn, matchers, outcome, refusedBy = '' }: Tried): string {
  switch (outcome) {
    case 'matched':
      return goesOn ? 'matches, and later routes are tried too' : 'matches';
    case 'passed-on':
      return 'matches, and a route inside it took the alert';
    case 'refused':
      return matchers.length > 1 ? `does not match ${refusedBy}` : 'does not match';
    case 'not-tried':
      return 'not tried, because an earlier route took the alert';
  }
}
