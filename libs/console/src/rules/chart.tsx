import { useQuery } from '@tanstack/react-query';
import {
  getRuleChart,
  previewNewRuleChart,
  previewRuleChart,
  type RuleChart,
  type RulePatch,
} from '@tocsin/api';
import { lazy, Suspense, type ReactElement } from 'react';
import { Button } from '../shared/controls.tsx';
import { Blank, Pending, useParameters } from '../shared/page.tsx';
import { call } from '../shared/server.ts';
import { formatCount, formatTime } from '../shared/words.ts';
import { OWN_PACE } from './parts.tsx';
import type { PlotProps } from './plot.tsx';

const Plot = lazy(async () => ({ default: (await import('./plot.tsx')).Plot }));

export const RANGES = { 5: '5m', 60: '1h', 360: '6h', 1440: '1d', 10080: '7d' } as const;
const EVERY_MS = 60_000;
/** Recorded samples cost no query, and may only cover a few seconds so far. */
const RECORDED_EVERY_MS = 5_000;

/** With `preview`, the chart shows the rule as it would be after this change. */
export function ChartOfRule({
  id,
  preview,
}: {
  /** Without it, `preview` is a new rule as in a rule file. */
  readonly id?: string;
  readonly preview?: RulePatch | undefined;
}): ReactElement {
  const [parameters] = useParameters();
  const minutes = parameters.get('minutes') ?? '60';
  const given = { minutes: Number(minutes) };
  const { data, error } = useQuery({
    queryKey: [getRuleChart.id, id, given, preview],
    queryFn: () =>
      id === undefined
        ? call(previewNewRuleChart, { ...given, body: { ...preview } })
        : preview === undefined
          ? call(getRuleChart, { ...given, uid: id })
          : call(previewRuleChart, { ...given, uid: id, body: preview }),
    refetchInterval: ({ state }) =>
      preview === undefined && (state.data?.recorded === undefined ? EVERY_MS : RECORDED_EVERY_MS),
    // A preview is recorded in the audit trail, so it only runs on request.
    staleTime: preview === undefined ? EVERY_MS : 'static',
    ...OWN_PACE,
  });
  return (
    <section className="card rule-chart">
      <div className="toolbar">
        <h2>
          {preview === undefined ? 'Chart' : 'Preview'} <span>{data && captionOf(data)}</span>
        </h2>
        <RangeButtons minutes={minutes} />
      </div>
      <div className="rule-chart-area">
        {data === undefined || error !== null ? (
          <Pending what="the series" error={error} />
        ) : (
          <Series chart={data} />
        )}
      </div>
      {data !== undefined && error === null && <RecordedNote chart={data} />}
    </section>
  );
}

export function RangeButtons({ minutes }: { readonly minutes: string }): ReactElement {
  const [, change] = useParameters();
  return (
    <span className="toolbar rules-end">
      {Object.entries(RANGES).map(([value, label]) => (
        <Button
          key={value}
          className="button small"
          aria-pressed={value === minutes}
          onClick={() => change({ minutes: value })}
        >
          {label}
        </Button>
      ))}
    </span>
  );
}

export function Series({ chart, fired }: PlotProps): ReactElement {
  if (!chart.hasHistory)
    return <Blank title="No chart">The data source returns only current values for this rule.</Blank>;
  if (chart.recorded?.since === null)
    return (
      <Blank title="No samples yet">
        The scheduler keeps the samples of a metrics page once a saved rule has selected them.
      </Blank>
    );
  if (chart.times.length === 0)
    return <Blank title="No series">The query returns nothing in this period.</Blank>;
  return (
    <Suspense>
      <Plot chart={chart} fired={fired} />
    </Suspense>
  );
}

export function RecordedNote({
  chart: { recorded, to },
}: {
  readonly chart: RuleChart;
}): ReactElement | false {
  if (recorded === undefined || recorded.since === null) return false;
  const isoOf = (seconds: number): string => new Date(seconds * 1000).toISOString();
  return (
    <p className="rule-recorded dim">
      The scheduler has samples of this metrics page since{' '}
      {formatTime(isoOf(recorded.since), isoOf(to), true)}.
      {recorded.isIncomplete && (
        <span className="warn-text">
          {' '}
          Some series are missing: there are too many, or their labels are too long.
        </span>
      )}
    </p>
  );
}

export function captionOf({ series, seriesCount, thresholds }: RuleChart): string {
  const shown = series.length < seriesCount ? 'highest and lowest of ' : '';
  return [
    seriesCount > 0 && `${shown}${formatCount(seriesCount)} series`,
    thresholds.length > 0 && `threshold ${thresholds.join(' and ')}`,
  ]
    .filter(Boolean)
    .join(', ');
}
