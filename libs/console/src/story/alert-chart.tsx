/** The value behind an alert, with its threshold and the times when it fired. */
import { getAlertChart, pathOf, type AlertChart, type AlertFacts, type Arguments } from '@tocsin/api';
import { useMemo, type ReactElement } from 'react';
import { captionOf, RangeButtons, RANGES, RecordedNote, Series } from '../rules/chart.tsx';
import { OWN_PACE } from '../rules/parts.tsx';
import { TextLink } from '../shared/controls.tsx';
import { Blank, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { fittingMinutes } from './alert-words.ts';
import { useEpisodes } from './episodes.tsx';
import '../rules/rules.css';

const EVERY_MS = 60_000;
/** Servers refuse requests whose address and headers have more than 16 KiB. */
const ADDRESS_LENGTH_MAX = 12_000;
/** The shortest period of the rule's page shows too little of the time before an alert. */
const PERIODS = Object.keys(RANGES).map(Number).slice(1);

async function readChart(given: Arguments<typeof getAlertChart>): Promise<AlertChart> {
  if (pathOf(getAlertChart, given).length > ADDRESS_LENGTH_MAX)
    return { reason: 'The source link and the labels of this alert are too long.' };
  return call(getAlertChart, given);
}

export function ChartOfAlert({
  alert,
  at,
}: {
  readonly alert: AlertFacts;
  readonly at: string;
}): ReactElement {
  const { fingerprint, labels, source, startsAt, state } = alert;
  const endsAt = state === 'resolved' ? alert.endsAt : null;
  const [parameters] = useParameters();
  const minutes =
    parameters.get('minutes') ??
    String(fittingMinutes(PERIODS, Date.parse(endsAt ?? at) - Date.parse(startsAt ?? at)));
  // The chart of an ended alert also shows how the value recovered.
  const to = new Date(Date.parse(endsAt ?? '') + 0.1 * Number(minutes) * 60_000).toJSON() as string | null;
  const given = {
    label: Object.entries(labels).map((pair) => pair.join('=')),
    source: source ?? undefined,
    to: to ?? undefined,
    minutes: Number(minutes),
  };
  const { data, error, isPlaceholderData } = useEndpoint(getAlertChart, given, {
    queryFn: () => readChart(given),
    refetchInterval: EVERY_MS,
    refetchOnWindowFocus: true,
    staleTime: EVERY_MS,
    placeholderData: (previous) => previous,
    ...OWN_PACE,
  });
  const episodes = useEpisodes({ fingerprint }).data?.episodes;
  const fired = useMemo(() => {
    const earlier = (episodes ?? []).filter((each) => each.endsAt !== null && each.startsAt !== startsAt);
    return [...earlier, { startsAt, endsAt }].flatMap((each) =>
      each.startsAt === null
        ? []
        : [
            [
              Date.parse(each.startsAt) / 1000,
              each.endsAt === null ? Infinity : Date.parse(each.endsAt) / 1000,
            ] as const,
          ],
    );
  }, [episodes, startsAt, endsAt]);
  const answer = error === null ? data : undefined;
  const chart = answer?.chart;
  return (
    <section className="card rule-chart alert-chart" aria-busy={isPlaceholderData}>
      <div className="toolbar">
        <h2>
          Chart <span>{chart && captionOf(chart)}</span>
        </h2>
        {(error !== null || answer?.dataSource !== undefined) && <RangeButtons minutes={minutes} />}
      </div>
      <div className={answer?.reason === undefined ? 'rule-chart-area' : undefined}>
        {answer === undefined ? (
          <Pending what="the chart" error={error} />
        ) : chart === undefined ? (
          <Blank title="No chart">{answer.reason}</Blank>
        ) : (
          <Series chart={chart} fired={fired} />
        )}
      </div>
      {chart !== undefined && <RecordedNote chart={chart} />}
      {answer?.expression !== undefined && <Origin answer={answer} startsAt={startsAt} at={at} />}
    </section>
  );
}

function Origin({
  answer: { chart, dataSource, expression, isGuessed, ruleId },
  at,
  startsAt,
}: {
  readonly answer: AlertChart;
  readonly startsAt: string | null;
  readonly at: string;
}): ReactElement {
  const isDrawn = chart !== undefined && chart.times.length > 0;
  return (
    <>
      <p className="dim">
        {ruleId === undefined ? (
          'The expression is from the source link. '
        ) : (
          <>
            <TextLink href={`/rules/${encodeURIComponent(ruleId)}`}>Open the rule</TextLink>.{' '}
          </>
        )}
        {dataSource && (
          <>
            Data source: <b>{dataSource}</b>.{' '}
          </>
        )}
        {isDrawn && startsAt !== null && (
          <>
            Shaded: firing from <Time at={startsAt} now={at} />
            {Date.parse(startsAt) < chart.from * 1000 && ', before the chart begins'}.{' '}
          </>
        )}
        {isDrawn && chart.thresholds.length === 0 && 'The expression has no single threshold.'}
      </p>
      {isGuessed === true && (
        <p className="warn-text">
          ! The source link does not identify a data source, so this one may have other data than the sender
          of the alert.
        </p>
      )}
      {chart?.isOnlySimilar === true && (
        <p className="warn-text">
          ! No series has all labels of this alert. The most similar ones are shown.
        </p>
      )}
      <pre className="code" tabIndex={0}>
        {expression}
      </pre>
    </>
  );
}
