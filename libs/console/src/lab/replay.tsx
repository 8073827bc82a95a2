/** What a change would have done to past alerts. Saving never waits for it. */
import { useQuery } from '@tanstack/react-query';
import { postReplay, type Arguments, type ShownReplay } from '@tocsin/api';
import { useState, type ReactElement, type ReactNode } from 'react';
import { Button, TextButton } from '../shared/controls.tsx';
import { inTurn, ReplayTable, timeZone, trustWords, Warnings } from '../shared/replay-table.tsx';
import { call } from '../shared/server.ts';
import { useSettled } from '../shared/use-settled.ts';
import { counted, formatAge, formatCount, formatTime, withLocalTimes } from '../shared/words.ts';

type Change = Arguments<typeof postReplay>['body']['change'];
type Alerts = Pick<ShownReplay['lost'][number], 'alertname' | 'severity' | 'episodes' | 'example'>;

const PERIODS = [1, 7, 30];
/** A replay costs the replica seconds, so it waits longer than the check of the text. */
const PAUSE_MS = 1_000;

interface Replaying {
  readonly report: ShownReplay | undefined;
  readonly error: Error | null;
  readonly days: number;
  readonly setDays: (days: number) => void;
  readonly retry: () => void;
}

/**
 * `change` is undefined while there is no valid one, and waits until its text `isChecked`. It is replayed again if
 * `revision`, the saved routing, changes.
 */
export function useReplay(
  change: Change | undefined,
  revision: string,
  isChecked: boolean,
): Replaying | undefined {
  const [days, setDays] = useState(7);
  const typed = JSON.stringify(change) ?? '';
  const isSettled = useSettled(typed, PAUSE_MS) === typed;
  const { data, error, isFetching, refetch } = useQuery({
    queryKey: ['replay', typed, days, revision],
    queryFn: ({ signal }) =>
      inTurn(signal, () => call(postReplay, { body: { change: change as Change, days, timeZone } })),
    enabled: change !== undefined && isSettled && isChecked,
    refetchInterval: false,
    refetchOnWindowFocus: false,
    staleTime: Infinity,
    gcTime: 0,
  });
  return (
    change && { report: data, error: isFetching ? null : error, days, setDays, retry: () => void refetch() }
  );
}

const totalOf = (rows: readonly Alerts[]): string =>
  counted(
    rows.reduce((sum, { episodes }) => sum + episodes, 0),
    'episode',
  );

/** Names the worst finding. It stands below the button that saves, so that the button never moves. */
export function ReplayVerdict({ error, report }: Replaying): ReactElement {
  const line = (className: string, text: string): ReactElement => (
    <p className={`lab-verdict ${className}`} role="status">
      {text}
    </p>
  );
  if (error !== null) return line('notice', 'Not checked against past alerts; see below.');
  if (report === undefined) return line('dim', 'Replaying past alerts… You do not have to wait for it.');
  const { differences, earlier, episodes, later, lost, moved, unchecked } = report;
  const [worst] = differences;
  if (worst === undefined)
    return line('dim', `Replay: no difference for ${counted(episodes, 'past episode')}.`);
  const words = {
    lost: `nobody would be notified of ${totalOf(lost)} any more`,
    moved: `${totalOf(moved)} would reach other destinations`,
    later: `${totalOf(later)} would arrive later`,
    earlier: `${totalOf(earlier)} would arrive earlier`,
    messages: 'the number of messages would change',
    unchecked: `${counted(unchecked.length, 'change')} cannot be checked`,
  };
  return line(worst === 'lost' ? 'notice bad' : 'notice', `Replay: ${words[worst] ?? worst}; see below.`);
}

interface Props {
  readonly pick: (labels: Readonly<Record<string, string>>, at: string) => void;
}

export function Replay({ days, error, pick, report, retry, setDays }: Replaying & Props): ReactElement {
  return (
    <section className="replay">
      <div className="toolbar">
        <h2>
          Replay <span>of past alerts, with the running and the changed configuration</span>
        </h2>
        {PERIODS.map((period) => (
          <Button key={period} aria-pressed={period === days} onClick={() => setDays(period)}>
            {counted(period, 'day')}
          </Button>
        ))}
      </div>
      {error !== null ? (
        <p className="notice">
          <b>Cannot replay:</b> {withLocalTimes(error.message, new Date().toISOString())}{' '}
          <TextButton onClick={retry}>Try again</TextButton>
        </p>
      ) : report === undefined ? (
        <p className="dim">This takes up to 30 seconds.</p>
      ) : (
        <Report report={report} pick={pick} />
      )}
    </section>
  );
}

function Report({ pick, report }: Props & { readonly report: ShownReplay }): ReactElement {
  const { episodes, from, receivers, to, trust, unchecked, unreachedRoutes } = report;
  const alerts = <Row extends Alerts>(
    title: string,
    rows: readonly Row[],
    head: readonly string[],
    cellsOf: (row: Row) => readonly ReactNode[],
  ): ReactElement => (
    <ReplayTable
      title={<b>{`${title}: ${totalOf(rows)}`}</b>}
      head={['Alert', '#Episodes', ...head]}
      rows={rows}
      cellsOf={(row) => [
        <>
          <TextButton
            title="Try an example above"
            onClick={() => (pick(row.example.labels, row.example.startsAt), scrollTo(0, 0))}
          >
            {row.alertname || 'Unnamed alert'}
          </TextButton>{' '}
          <span className="dim">{row.severity}</span>
        </>,
        formatCount(row.episodes),
        ...cellsOf(row),
      ]}
    />
  );
  const shifted = (title: string, rows: ShownReplay['later']): ReactElement =>
    alerts(title, rows, ['#Median', '#At most'], ({ isOpenEnded, maxMs, medianMs }) => [
      formatAge(medianMs),
      formatAge(maxMs) + (isOpenEnded ? ' or more' : ''),
    ]);
  return (
    <div>
      <p className="dim">
        {counted(episodes, 'episode')} since {formatTime(from, to)}. {trustWords(report)}
      </p>
      {alerts('Nobody would be notified any more', report.lost, ['Went to', 'Reason'], (row) => [
        row.before.join(', '),
        row.reason,
      ])}
      {alerts('Other destinations', report.moved, ['No longer to', 'Now to'], ({ added, kept, removed }) => [
        removed.join(', ') || (kept.length === 0 ? '(reached nobody)' : '–'),
        added.join(', ') || `only ${kept.join(', ')}`,
      ])}
      {shifted('Later', report.later)}
      {shifted('Earlier', report.earlier)}
      <ReplayTable
        title={<b>Unchecked: the replay cannot tell what follows from this</b>}
        head={['What', 'Reason']}
        rows={unchecked}
        cellsOf={({ reason, subject }) => [subject, reason]}
      />
      <ReplayTable
        title={<b>Messages, before and after</b>}
        head={['Receiver', '#Messages', '#Interruptions from 22:00 to 08:00']}
        rows={receivers}
        cellsOf={({ after, before, receiver, renamedFrom }) => [
          renamedFrom === undefined ? receiver : `${receiver} (was ${renamedFrom})`,
          ...(['messages', 'nightInterruptions'] as const).map((figure) =>
            [...new Set([before[figure], after[figure]])].map(formatCount).join(' → '),
          ),
        ]}
      />
      <ReplayTable
        title={<b>No recorded alert reached these routes, so the replay says nothing about them</b>}
        head={['Route', 'Receiver']}
        rows={unreachedRoutes}
        cellsOf={({ receiver, route }) => [route, receiver]}
      />
      <ReplayTable
        title={<b>Where the replay of the running configuration differs from what was sent</b>}
        head={['Receiver', '#Sent', '#Replayed', '#In both']}
        rows={trust?.receivers ?? []}
        cellsOf={({ matched, receiver, replayed, sent }) => [
          receiver,
          ...[sent, replayed, matched].map(formatCount),
        ]}
      />
      <Warnings {...report} />
    </div>
  );
}
