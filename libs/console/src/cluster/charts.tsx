import type { ReplicaDetails } from '@tocsin/api';
import { Fragment, type ReactElement } from 'react';
import { formatCount, formatDelay, formatTime, iso } from '../shared/words.ts';
import { delaySeries, messageSeries, type Series } from './cluster-facts.ts';

export function Charts({
  now,
  replicas,
}: {
  readonly replicas: readonly ReplicaDetails[];
  readonly now: number;
}): ReactElement {
  return (
    <div className="cluster-cards">
      <section>
        <h2>
          Messages <span>per replica and hour</span>
        </h2>
        <Bars
          series={messageSeries(replicas, now)}
          now={now}
          format={formatCount}
          total="total"
          combine={(sum, value) => sum + value}
        />
      </section>
      <section>
        <h2>
          Propagation delay <span>to the other replicas</span>
        </h2>
        <Bars
          series={delaySeries(replicas, now)}
          now={now}
          format={formatDelay}
          total="longest"
          combine={(most, value) => Math.max(most, value)}
        />
      </section>
    </div>
  );
}

interface BarsProps {
  readonly series: readonly Series[];
  readonly now: number;
  readonly format: (value: number) => string;
  /** Names the figure at the end of each row, which `combine` computes. */
  readonly total: string;
  readonly combine: (result: number, value: number) => number;
}

const valuesOf = ({ bars }: Series): readonly number[] => bars.flatMap(({ value }) => value ?? []);

/** One row of bars for each replica, all on the same scale. */
function Bars({ combine, format, now, series, total }: BarsProps): ReactElement {
  const most = Math.max(1, ...series.flatMap(valuesOf));
  const timeOf = (at = now): string => formatTime(iso(at), iso(now));
  return (
    <div className="card cluster-chart">
      {series.map((row) => (
        <Fragment key={row.name}>
          <span>{row.name}</span>
          <div className="cluster-bars" aria-hidden="true">
            {row.bars.map(({ at, value }) => (
              <i
                key={at}
                title={`${timeOf(at)}: ${value === undefined ? 'not measured' : format(value)}`}
                className={value ? 'filled' : undefined}
                style={{ height: `${(100 * (value ?? 0)) / most}%` }}
              />
            ))}
          </div>
          <b className="right">{valuesOf(row).length === 0 ? '–' : format(valuesOf(row).reduce(combine))}</b>
        </Fragment>
      ))}
      <small className="cluster-axis">
        <span>{timeOf(series[0]?.bars[0]?.at)}</span>now
      </small>
      <small className="right">{total}</small>
    </div>
  );
}
