import { keepPreviousData } from '@tanstack/react-query';
import { getEpisodes, type Arguments, type ShownEpisode } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Link } from 'wouter';
import { Button, Table } from '../shared/controls.tsx';
import { moveFocus, useKeys } from '../shared/keys.ts';
import { Blank, Pending } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { counted, formatAge, formatCount, formatTime, listed } from '../shared/words.ts';

const ROWS = 50;

export function PastAlerts({
  now,
  period,
  search,
}: {
  readonly search: Arguments<typeof getEpisodes>;
  /** Like "in 7 days". */
  readonly period: string;
  readonly now: string;
}): ReactElement {
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const { data, error, isPlaceholderData } = useEndpoint(
    getEpisodes,
    { ...search, limit: ROWS, cursor: cursors.at(-1), details: true },
    {
      placeholderData: keepPreviousData,
      refetchInterval: false,
      staleTime: 60_000,
      meta: { isCostly: true },
    },
  );
  useKeys({ j: () => moveFocus('.history-open', 1), k: () => moveFocus('.history-open', -1) });
  const { deletedBefore, episodes = [], isCut = false, missingReplicas = [], next } = data ?? {};
  const gaps = [
    missingReplicas.length > 0 && `${listed(missingReplicas)} did not answer, so alerts may be missing.`,
    deletedBefore !== undefined &&
      `The history has reached its size limit, so alerts before ${formatTime(deletedBefore, now)} are missing.`,
    isCut && 'There are too many alerts to read the oldest. Search for some, or choose a day.',
  ].filter(Boolean);
  return (
    <section>
      <h2>
        Past alerts{' '}
        {data && (
          <span>
            {counted(data.total, 'episode')} {period}, newest first
          </span>
        )}
      </h2>
      {gaps.length > 0 && <p className="notice history-gaps">{gaps.join(' ')}</p>}
      <div className="list" aria-busy={isPlaceholderData}>
        {(cursors.length > 0 || next !== undefined) && (
          <div className="toolbar">
            <Button
              className="button small"
              disabled={cursors.length === 0}
              onClick={() => setCursors(cursors.slice(0, -1))}
            >
              Newer
            </Button>
            <Button
              className="button small"
              disabled={next === undefined}
              onClick={() => isPlaceholderData || setCursors([...cursors, next ?? ''])}
            >
              Older
            </Button>
            <span className="dim">Page {formatCount(cursors.length + 1)}</span>
          </div>
        )}
        {data === undefined ? (
          <Pending what="the past alerts" error={error} />
        ) : (
          <UpdateErrors of={{ 'the past alerts': error }} />
        )}
        {data?.total === 0 && (
          <Blank title={`No ${search.filter?.length ? 'matching ' : ''}alert is recorded ${period}`}>
            Alerts are kept for 30 days.
          </Blank>
        )}
        {episodes.length > 0 && (
          <Table
            className="table stacked history-alerts"
            head={['Started', 'Alert', '#Lasted', '#Acknowledged', '#Fired']}
          >
            {episodes.map((episode) => (
              <Row key={episode.fingerprint + episode.startsAt} episode={episode} now={now} />
            ))}
          </Table>
        )}
      </div>
    </section>
  );
}

function Row({ episode, now }: { readonly episode: ShownEpisode; readonly now: string }): ReactElement {
  const { acknowledgedAt, annotations, endsAt, fingerprint, flaps, startsAt } = episode;
  const { alertname = 'Unnamed alert', ...others } = episode.labels;
  const labels = Object.entries(others)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
  const after = (at: string): string => formatAge(Date.parse(at) - Date.parse(startsAt));
  return (
    <tr>
      <td className="dim">
        <Time at={startsAt} now={now} />
      </td>
      <td className="fill" title={[alertname, labels, annotations?.['summary']].filter(Boolean).join('\n')}>
        <Link className="history-open" href={`/alerts/${fingerprint}`}>
          <b>{alertname}</b> <span className="dim">{labels}</span>
        </Link>
      </td>
      <td className="right">{endsAt === null ? <b className="warn-text">still fires</b> : after(endsAt)}</td>
      <td className="right dim">
        {acknowledgedAt !== undefined && (
          <>
            <span className="only-phone">acknowledged </span>after {after(acknowledgedAt)}
          </>
        )}
      </td>
      <td className="right dim">
        {flaps > 0 && (
          <>
            <span className="only-phone">fired </span>
            {counted(flaps + 1, 'time')}
          </>
        )}
      </td>
    </tr>
  );
}
