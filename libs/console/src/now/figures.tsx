import type { ProblemPage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { formatCount, formatTime } from '../shared/words.ts';

const HEIGHT = 34;

/** The state of all alerts, and when they began. */
export function Figures({ page }: { readonly page: ProblemPage }): ReactElement {
  const { counts, started } = page;
  const figures = [
    ['firing', counts.firing],
    ['inhibited', counts.inhibited],
    ['silenced', counts.silenced],
    [counts.silences === 1 ? 'silence' : 'silences', counts.silences],
  ] as const;
  const from = new Date(Date.parse(page.at) - started.length * 60_000).toISOString();
  return (
    <section className="figures" aria-label="Alerts">
      <dl>
        {figures.map(([name, count]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{formatCount(count)}</dd>
          </div>
        ))}
      </dl>
      <figure>
        <Histogram started={started} />
        <figcaption>
          <span>{formatTime(from, page.at)}</span>
          <span>new alerts per minute</span>
          <span>now</span>
        </figcaption>
      </figure>
    </section>
  );
}

/** Heights grow with the square root, so that a single alert is visible beside a thousand. */
function Histogram({ started }: Pick<ProblemPage, 'started'>): ReactElement {
  const most = Math.max(1, ...started.map(({ critical, others }) => critical + others));
  const scale = (count: number): number =>
    count === 0 ? 0 : Math.max(2, Math.min(1, Math.sqrt(count / Math.max(most, 20))) * (HEIGHT - 2));
  return (
    <svg viewBox={`0 0 ${started.length * 4} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
      {started.map(({ critical, others }, minute) => {
        const [all, red] = [scale(critical + others), scale(critical)];
        const x = minute * 4;
        // The minute is the identity of a bar: the list always has the same length.
        return all === 0 ? (
          <rect key={x} className="none" x={x} width="3" y={HEIGHT - 1} height="1" />
        ) : (
          <g key={x}>
            {others > 0 && <rect x={x} width="3" y={HEIGHT - all} height={all} />}
            {critical > 0 && <rect className="critical" x={x} width="3" y={HEIGHT - red} height={red} />}
          </g>
        );
      })}
    </svg>
  );
}
