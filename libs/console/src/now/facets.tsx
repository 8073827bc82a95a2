import type { ProblemPage } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Button } from '../shared/controls.tsx';
import { matcher, receiverPattern, toggled } from '../shared/view.ts';
import { formatCount } from '../shared/words.ts';
import type { ListProps } from './arrange.tsx';

const SECTIONS_MAX = 3;
const VALUES_SHOWN = 7;

/** The listed alerts by the values of common labels. A click filters by the value. Narrow screens fold them away. */
export function Facets({ change, page, view }: ListProps): ReactElement {
  const isUseful = ({ label, values }: ProblemPage['facets'][number]): boolean =>
    values.length > 1 || values.some(({ value }) => view.filters.includes(matcher(label, value)));
  const [isOpen, setOpen] = useState(false);
  return (
    <aside className="facets" aria-label="Filters">
      <Button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {isOpen ? 'Hide filters' : 'Filters'}
      </Button>
      {page.facets
        .filter(isUseful)
        .slice(0, SECTIONS_MAX)
        .map(({ label, values }) => (
          <Facet
            key={label}
            name={label}
            values={values}
            isOn={(value) => view.filters.includes(matcher(label, value))}
            toggle={(value) => change({ filters: toggled(view.filters, matcher(label, value)) })}
          />
        ))}
      <Facet
        name="receiver"
        // Receivers get no suppressed alerts, so their numbers would not be those of the list.
        values={view.suppressed ? [] : page.receivers}
        isOn={(value) => view.receiver === receiverPattern(value)}
        toggle={(value) =>
          change({ receiver: view.receiver === receiverPattern(value) ? '' : receiverPattern(value) })
        }
      />
    </aside>
  );
}

interface FacetProps {
  readonly name: string;
  readonly values: ProblemPage['receivers'];
  readonly isOn: (value: string) => boolean;
  readonly toggle: (value: string) => void;
}

function Facet({ isOn, name, toggle, values }: FacetProps): ReactElement | null {
  const [isLong, setLong] = useState(false);
  if (values.length === 0) return null;
  const most = values[0]?.firing ?? 1;
  const others = isLong ? 0 : Math.max(0, values.length - VALUES_SHOWN);
  return (
    <section>
      <h2>{name}</h2>
      <ul>
        {values.slice(0, values.length - others).map(({ firing, value }) => (
          <li key={value}>
            <button type="button" aria-pressed={isOn(value)} onClick={() => toggle(value)}>
              <span className="bar" style={{ width: `${Math.max(3, (100 * firing) / most)}%` }} />
              <span className="value">{value === '' ? '(empty)' : value}</span>
              <span className="count">{formatCount(firing)}</span>
            </button>
          </li>
        ))}
      </ul>
      {others > 0 && (
        <Button className="more" onClick={() => setLong(true)}>
          {others} more
        </Button>
      )}
    </section>
  );
}
