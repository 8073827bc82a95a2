import { getCluster } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Button, Select, TextLink } from '../shared/controls.tsx';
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
    <Select aria-label={name} value={view.get(name) ?? ''} onText={(text) => change({ [name]: text })}>
      <option value="">All {name}s</option>
      {[...new Set([...view.getAll(name), ...values])]
        .slice(0, OPTIONS_MAX)
        .sort()
        .map((value) => (
          <option key={value} value={value}>
            {value}
          </option>
        ))}
    </Select>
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
        <TextLink href={`/alerts/${encodeURIComponent(view.get('fingerprint') ?? '')}`}>
          Only about one alert
        </TextLink>
      )}
      {LEDGER_FILTERS.some((name) => view.has(name)) && (
        <Button onClick={() => change(Object.fromEntries(LEDGER_FILTERS.map((name) => [name, ''])))}>
          Clear
        </Button>
      )}
    </div>
  );
}
