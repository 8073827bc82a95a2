import type { UseQueryResult } from '@tanstack/react-query';
import { getEpisodes, type EpisodePage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useEndpoint } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { counted, formatAge } from '../shared/words.ts';

const KEPT_MS = 30 * 24 * 3_600_000;

/** Reads the last episodes of an alert or a problem. */
export const useEpisodes = (
  selection: { fingerprint: string } | { problem: string },
): UseQueryResult<EpisodePage> =>
  useEndpoint(getEpisodes, selection, {
    queryFn: () =>
      call(getEpisodes, { ...selection, limit: 6, from: new Date(Date.now() - KEPT_MS).toISOString() }),
    refetchInterval: 60_000,
    meta: { isCostly: true },
  });

/** Answers whether this has happened before. */
export function Episodes({
  at,
  fingerprint,
}: {
  readonly fingerprint: string;
  readonly at: string;
}): ReactElement {
  const { data, error } = useEpisodes({ fingerprint });
  if (data === undefined) return <UpdateErrors of={{ 'the earlier episodes': error }} />;
  if (data.total < 2)
    return <p className="story-episodes dim">No earlier episode is recorded in the last 30 days.</p>;
  return (
    <section className="story-episodes">
      <h2>This alert fired {counted(data.total, 'time')} in 30 days</h2>
      <ol>
        {data.episodes.map(({ endsAt, startsAt }) => (
          <li key={startsAt}>
            <Time at={startsAt} now={at} />{' '}
            <span className="dim">
              {endsAt === null ? 'until now' : `for ${formatAge(Date.parse(endsAt) - Date.parse(startsAt))}`}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}
