import { getCluster } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useLabelValues } from '../shared/label-values.ts';
import { useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { TimeField } from '../shared/time-field.tsx';
import { LEDGER_FILTERS } from './ledger-search.ts';

/** Further receivers can be found with Ctrl+K. */
const OPTIONS_MAX = 200;

export function LedgerFilters({ receivers }: { readonly receivers: readonly string[] }): ReactElement {
  const [view, change] = useParameters();
  const teams = useLabelValues('team').map(({ value }) => value);
  const { members = [], missingMembers = [] } =
    useEndpoint(getCluster, {}, { refetchInterval: false }).data ?? {};
  const choice = (name: string, values: readonly string[]): ReactElement => (
    <select
      className="input"
      aria-label={name}
      value={view.get(name) ?? ''}
      onChange={({ target }) => change({ [name]: target.value })}
    >
      <option value="">All {name}s</option>
      {[...new Set([...view.getAll(name), ...values])]
        .slice(0, OPTIONS_MAX)
        .sort()
        .map((value) => (
          <option key={value} value={value}>
            {value}
          </option>
        ))}
    </select>
  );
  return (
    <div className="toolbar delivery-filters">
      {choice('receiver', receivers)}
      {choice('outcome', ['delivered', 'duplicate', 'failed', 'retrying', 'unconfirmed'])}
      {choice('team', teams)}
      {choice(
        'replica',
        [...members, ...missingMembers].map(({ name }) => name),
      )}
      <label className="dim">
        until <TimeField value={view.get('to') ?? ''} onChange={(to) => change({ to })} />
      </label>
      {view.has('fingerprint') && (
        <Link className="link" href={`/alerts/${encodeURIComponent(view.get('fingerprint') ?? '')}`}>
          Only about one alert
        </Link>
      )}
      {LEDGER_FILTERS.some((name) => view.has(name)) && (
        <button
          type="button"
          className="button"
          onClick={() => change(Object.fromEntries(LEDGER_FILTERS.map((name) => [name, ''])))}
        >
          Clear
        </button>
      )}
    </div>
  );
}
