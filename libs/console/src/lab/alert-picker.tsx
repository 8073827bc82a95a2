import { keepPreviousData } from '@tanstack/react-query';
import { getAlertPage, getEpisodes, type ShownAlert } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Button, TextInput } from '../shared/controls.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { whereOf } from '../shared/problem.ts';
import { isMatcher, matchersOf, receiverPattern } from '../shared/view.ts';
import { useSettled } from '../shared/use-settled.ts';

const SHOWN_MAX = 30;
const WEEK_MS = 7 * 24 * 3_600_000;

function filtersOf(text: string): readonly string[] {
  if (isMatcher(text)) return matchersOf(text);
  return text === '' ? [] : [`alertname=~${JSON.stringify(`(?i).*${receiverPattern(text)}.*`)}`];
}

/** Offers current alerts and those of the last week. A past alert is picked together with the time when it began. */
export function AlertPicker({
  pick,
}: {
  readonly pick: (labels: ShownAlert['labels'], at: string) => void;
}): ReactElement {
  const [weekStart, setWeekStart] = useState<string>();
  const [search, setSearch] = useState('');
  const filter = filtersOf(useSettled(search.trim()));
  const isPast = weekStart !== undefined;
  const { data, error } = useEndpoint(
    isPast ? getEpisodes : getAlertPage,
    { filter, limit: SHOWN_MAX, ...(isPast && { state: 'ended', fold: 3, from: weekStart }) },
    // The list must not change under the pointer.
    { placeholderData: keepPreviousData, refetchInterval: false, staleTime: 'static', gcTime: 0 },
  );
  const alerts = data && ('alerts' in data ? data.alerts : data.episodes);
  return (
    <div className="field">
      <span>Or pick one</span>
      <div className="toolbar">
        <Button className="button small" aria-pressed={!isPast} onClick={() => setWeekStart(undefined)}>
          Firing
        </Button>
        <Button
          className="button small"
          aria-pressed={isPast}
          onClick={() => setWeekStart(new Date(Date.now() - WEEK_MS).toISOString())}
        >
          Last week
        </Button>
        <TextInput
          type="search"
          aria-label="Find an alert"
          placeholder="Find"
          value={search}
          onText={setSearch}
        />
      </div>
      <ul className="lab-alerts">
        {alerts?.map(({ fingerprint, labels, startsAt }) => (
          <li key={fingerprint + startsAt}>
            <button type="button" onClick={() => pick(labels, isPast ? startsAt : '')}>
              <b>{labels['alertname']}</b> {whereOf({ labels: {}, commonLabels: labels })}
            </button>
          </li>
        ))}
        {alerts?.length === 0 && <li className="dim">No alert was found.</li>}
        {error !== null && <li className="bad">Cannot read the alerts: {error.message}</li>}
      </ul>
    </div>
  );
}
