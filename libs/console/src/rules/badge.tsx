import { getRules } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useEndpoint } from '../shared/queries.ts';
import { firstData } from '../shared/server.ts';

export const hasSchedulers: boolean =
  firstData.backends?.backends.some(({ kind }) => kind === 'scheduler') === true;

/** Shows the number of failing rules. */
export function RulesBadge(): ReactElement | false {
  const options = { enabled: hasSchedulers, refetchInterval: 15_000, meta: { isCostly: true } };
  const { data, error } = useEndpoint(getRules, { only: 'failing', limit: 0 }, options);
  if (error !== null)
    return (
      <span className="badge" title={error.message}>
        ?
      </span>
    );
  return (
    data !== undefined &&
    data.total > 0 && (
      <span className="badge">
        {data.total}
        <span className="hidden"> failing</span>
      </span>
    )
  );
}
