/** Now without controls, for a screen that people see from across the room. */
import { useQuery } from '@tanstack/react-query';
import { getProblems, getReceiversHealth, type Tile } from '@tocsin/api';
import type { CSSProperties, ReactElement } from 'react';
import { useLocation } from 'wouter';
import type { Assurance } from '../shared/assurance.ts';
import { useKeys } from '../shared/keys.ts';
import { STALE_MS, useNow } from '../shared/live.ts';
import { useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { replicasQuery } from '../shared/replicas.ts';
import { useAssurance } from '../shared/use-assurance.ts';
import { useTitle } from '../shared/use-title.ts';
import { counted, formatAge, formatCount, formatTime, listed } from '../shared/words.ts';
import { layoutOf } from './layout.ts';
import { problemLead, type WallLead } from './wall-lead.ts';
import './wall.css';

const ageOf = (since: string, at: string): string => formatAge(Date.parse(at) - Date.parse(since));

export function Wall(): ReactElement {
  const [parameters] = useParameters();
  const [, navigate] = useLocation();
  // `pages.ts` in `alertmanager` puts the answer to the same request into the document.
  const wanted = {
    filter: parameters.getAll('filter'),
    receiver: parameters.getAll('receiver').at(-1),
    tiles: parameters.get('by') || 'team',
    limit: 1,
  };
  const {
    data: page,
    dataUpdatedAt,
    error,
  } = useEndpoint(getProblems, wanted, { refetchIntervalInBackground: true });
  // Without teams, one tile would hide all problems but the worst.
  const hasNoTeams = !parameters.has('by') && page?.tiles?.length === 1 && page.tiles[0]?.value === '';
  const byName = useEndpoint(
    getProblems,
    { ...wanted, tiles: 'alertname' },
    { enabled: hasNoTeams, refetchIntervalInBackground: true },
  );
  const tilesByName = hasNoTeams && byName.error === null ? byName.data?.tiles : undefined;
  const now = useNow(1_000);
  useTitle('Wall', { data: page, error });
  useKeys({ Escape: () => navigate('/') });
  const time = (at: number): string => formatTime(new Date(at).toISOString(), new Date(now).toISOString());
  const isStale = page !== undefined && now - dataUpdatedAt > STALE_MS;
  const { doubts, quiet } = useAssurance(isStale ? (error ?? new Error('Tocsin does not answer')) : page);
  const selection = [...parameters.getAll('filter'), ...parameters.getAll('receiver')];
  const only = selection.length > 0 && quiet.tone !== 'doubtful' ? ` for ${selection.join(', ')}` : '';
  const lead = page && (problemLead(page) ?? { ...quiet, title: quiet.title + only });
  const { columns, hidden, shown } = layoutOf(tilesByName ?? page?.tiles ?? [], parameters.getAll('tile'));
  return (
    <div className={isStale ? 'wall wall-stale' : 'wall'}>
      {lead === undefined ? (
        <Lead
          isCritical={error !== null}
          kind="No data"
          title={error === null ? 'Loading…' : 'Cannot read the problems'}
          text={error?.message ?? ''}
        />
      ) : (
        <Lead {...lead} />
      )}
      <div className="wall-clock">
        <time>{time(now)}</time>
        <p role="status">{page && (isStale ? `stale since ${time(dataUpdatedAt)}` : 'live')}</p>
      </div>
      <ul className="wall-tiles" style={{ '--columns': columns } as CSSProperties}>
        {page &&
          shown.map((tile) => (
            <WallTile key={tile.value} tile={tile} label={tilesByName ? 'name' : wanted.tiles} at={page.at} />
          ))}
      </ul>
      <Doubts doubts={doubts.filter(({ title }) => title !== lead?.title)} />
      <p className="wall-foot">
        <span>
          {page &&
            (['firing', 'inhibited', 'silenced'] as const)
              .map((state) => `${formatCount(page.counts[state])} ${state}`)
              .join(' · ')}
          {selection.length > 0 && ` · only ${selection.join(', ')}`}
          {hidden > 0 && ` · ${counted(hidden, 'tile')} not shown`}
        </span>
        <OwnTrouble />
      </p>
    </div>
  );
}

const Lead = ({
  isCritical,
  kind,
  text,
  title,
  tone,
}: WallLead & { readonly tone?: Assurance['quiet']['tone'] }): ReactElement => (
  <header
    className={
      isCritical ? 'wall-lead wall-alarm' : tone === 'doubtful' ? 'wall-lead wall-doubt' : 'wall-lead'
    }
  >
    <p>{kind}</p>
    <h1>{title}</h1>
    <p>{text}</p>
  </header>
);

const Doubts = ({ doubts }: Pick<Assurance, 'doubts'>): ReactElement | false =>
  doubts.length > 0 && (
    <p className="wall-doubt wall-doubts">! {[...new Set(doubts.map(({ title }) => title))].join(' · ')}</p>
  );

function WallTile({
  at,
  label,
  tile,
}: {
  readonly tile: Tile;
  readonly label: string;
  readonly at: string;
}): ReactElement {
  const { acknowledged, takenBy, unacknowledged, value, worst } = tile;
  const taken =
    acknowledged > 0 &&
    `${counted(acknowledged, worst === null ? 'problem' : 'other')} taken by ${listed(takenBy, 2)}`;
  return (
    <li className={`wall-${worst?.urgency ?? (taken ? 'taken' : 'quiet')}`}>
      <h2>{value || `no ${label}`}</h2>
      {worst !== null && (
        <>
          <p className="wall-worst">{worst.name !== value && worst.name}</p>
          <p>
            {worst.urgency} · {ageOf(worst.since, at)}
            {unacknowledged > 1 && ` · ${unacknowledged - 1} more`}
          </p>
        </>
      )}
      <p>{taken || (worst === null && 'nothing to take')}</p>
    </li>
  );
}

/** A quiet wall means little while people cannot be notified. */
function OwnTrouble(): ReactElement {
  const { data: health, error } = useEndpoint(getReceiversHealth, {});
  const { data: replicas } = useQuery(replicasQuery);
  const namesOf = (...states: readonly string[]): readonly string[] => [
    ...new Set(
      health?.receivers.filter(({ state }) => states.includes(state)).map(({ receiver }) => receiver),
    ),
  ];
  const [failing, unconfirmed] = [namesOf('refused', 'failing', 'paused'), namesOf('unconfirmed')];
  const missing = replicas?.missing ?? [];
  const parts = [
    error !== null && 'state of the receivers unknown',
    failing.length > 0 && `${listed(failing)} cannot be notified`,
    unconfirmed.length > 0 && `messages to ${listed(unconfirmed)} are unconfirmed`,
    missing.length > 0 && `${listed(missing)} missing`,
    replicas?.isIncomplete === true && 'alerts may be missing',
  ];
  return <b>{parts.filter(Boolean).join(' · ')}</b>;
}
