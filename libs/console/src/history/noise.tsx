/** What interrupts people, and what would help. It costs the replica seconds, so it is computed on request. */
import { useQuery } from '@tanstack/react-query';
import { postNoise, type ShownNoise } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { copyText } from '../shared/clipboard.ts';
import { Button } from '../shared/controls.tsx';
import { inTurn, ReplayTable, timeZone, trustWords, Warnings } from '../shared/replay-table.tsx';
import { call } from '../shared/server.ts';
import { counted, formatAge, formatCount, formatTime, listed, withLocalTimes } from '../shared/words.ts';

export function Noise({ days }: { readonly days: number }): ReactElement {
  const [isOpen, setOpen] = useState(true);
  const { data, error, isFetching, refetch } = useQuery({
    queryKey: ['noise', days],
    queryFn: ({ signal }) => inTurn(signal, () => call(postNoise, { body: { days, timeZone } })),
    enabled: false,
  });
  return (
    <section className="replay">
      <div className="toolbar">
        <h2>
          Noise <span>what interrupts people, and what would help</span>
        </h2>
        {data && (
          <Button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide' : 'Show'}
          </Button>
        )}
        <Button disabled={isFetching} onClick={() => (setOpen(true), void refetch())}>
          {isFetching ? 'This takes up to 30 seconds…' : `Analyse ${days} days`}
        </Button>
      </div>
      {error !== null && !isFetching && (
        <p className="notice" role="alert">
          <b>Cannot analyse:</b> {withLocalTimes(error.message, new Date().toISOString())}
        </p>
      )}
      {data && isOpen && <Report report={data} />}
    </section>
  );
}

/** Rounding must not turn "some" into none or all. */
function share(part: number, whole: number): string {
  if (whole === 0) return '–';
  const percent = (100 * part) / whole;
  return `${part % whole === 0 ? percent : Math.min(99, Math.max(1, Math.round(percent)))}%`;
}

const COLUMNS = [
  'Messages',
  'Night',
  'Work',
  'Between',
  'Episodes',
  'Flaps',
  'Short',
  'Ack. median',
  'Ack. 90%',
  'Never ack.',
];

const figures = (kind: string, rows: ShownNoise['rules']): ReactElement => (
  <ReplayTable
    title={<b>{kind}s</b>}
    head={[kind, ...COLUMNS.map((name) => `#${name}`)]}
    rows={rows}
    cellsOf={({ acknowledgements: times, ...row }) => [
      row.name || '(none)',
      ...[
        row.messages,
        row.nightInterruptions,
        row.workingInterruptions,
        row.betweenInterruptions,
        row.episodes,
        row.flaps,
      ].map(formatCount),
      share(row.shortEpisodes, row.episodes),
      ...[times?.medianMs, times?.p90Ms].map((ms) => (ms === undefined ? '–' : formatAge(ms))),
      share(times?.never ?? 0, times?.episodes ?? 0),
    ]}
  />
);

function Report({ report }: { readonly report: ShownNoise }): ReactElement {
  const { from, heartbeats, remedies, to, total, unusedInhibitionRules, unusedSilences } = report;
  return (
    <div>
      <p>
        With the running configuration, {counted(total.episodes, 'episode')} since {formatTime(from, to)}{' '}
        cause <b>{counted(total.messages, 'message')}</b>, with{' '}
        <b>{counted(total.nightInterruptions, 'interruption')} at night</b>.{' '}
        <span className="dim">
          The messages are replayed, and the search does not apply.{' '}
          {unusedSilences !== null && trustWords(report)}
        </span>
      </p>
      {figures('Rule', report.rules)}
      {figures('Receiver', report.receivers)}
      {figures('Team', report.teams)}
      <p className="dim">
        Night, Work and Between count messages with a firing alert: from 22:00 to 08:00 ({report.timeZone}),
        from 08:00 to 18:00 on weekdays, and at other times. A flap fired again within an hour. A short
        episode ended by itself within 5 minutes. Ack. is the time to acknowledge.
        {heartbeats.length > 0 && ` Heartbeats are left out: ${listed(heartbeats)}.`}
        {remedies.length > 1 && ' Each remedy was replayed alone, so their savings do not add up.'}
      </p>
      {remedies.map(({ instruction, price, receiver, rule, summary, yaml }, index) => (
        <article key={index} className="card history-remedy">
          <div>
            <h3>Remedy for {`${rule || 'storms'} to ${receiver}`}</h3>
            <p>{summary}</p>
            <p>
              <b>Price:</b> {price}
            </p>
            <p className="dim">{instruction}</p>
            <Button className="button small" onClick={() => void copyText(yaml)}>
              Copy as YAML
            </Button>
          </div>
          <pre className="code" tabIndex={0}>
            {yaml}
          </pre>
        </article>
      ))}
      <ReplayTable
        title={<b>Alerts that reached nobody</b>}
        head={['Alert', '#Episodes', 'Reason']}
        rows={report.unnotified}
        cellsOf={({ alertname, episodes, reason, severity }) => [
          <>
            {alertname} <span className="dim">{severity}</span>
          </>,
          formatCount(episodes),
          reason,
        ]}
      />
      <ReplayTable
        title={<b>Silences that matched no alert</b>}
        head={['Matchers', 'By', 'Comment']}
        rows={unusedSilences ?? []}
        cellsOf={({ comment, createdBy, matchers }) => [matchers, createdBy, comment]}
      />
      <ReplayTable
        title={<b>Inhibition rules that matched no alert</b>}
        head={['Name', 'Rule', 'Reason']}
        rows={unusedInhibitionRules ?? []}
        cellsOf={({ name, reason, rule }) => [name, rule, reason]}
      />
      <Warnings {...report} />
    </div>
  );
}
