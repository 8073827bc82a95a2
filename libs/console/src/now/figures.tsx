import { getProblems, type ProblemPage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useEndpoint } from '../shared/queries.ts';
import { alertsAddress, selectionOf, UNSUPPRESSED, type View } from '../shared/view.ts';
import { formatCount, formatTime } from '../shared/words.ts';

const HEIGHT = 34;

/** The state of all alerts that match the filter, and when they began. Each number leads to what it counts. */
export function Figures({ page, view }: { readonly page: ProblemPage; readonly view: View }): ReactElement {
  // The page then has only some of the suppressed alerts, but the numbers must lead to the others, too.
  const isPart = view.only !== undefined || view.inhibitedBy !== undefined;
  const all = { ...view, ...UNSUPPRESSED };
  const { data: whole } = useEndpoint(getProblems, { ...selectionOf(all), limit: 0 }, { enabled: isPart });
  const counts = (isPart ? whole : page)?.counts;
  const { started } = page;
  const figures = [
    ['firing', counts?.firing, alertsAddress(all)],
    ['inhibited', counts?.inhibited, alertsAddress({ ...all, suppressed: true, only: 'inhibited' })],
    ['silenced', counts?.silenced, alertsAddress({ ...all, suppressed: true, only: 'silenced' })],
    [page.counts.silences === 1 ? 'silence' : 'silences', page.counts.silences, '/silences'],
  ] as const;
  const from = new Date(Date.parse(page.at) - started.length * 60_000).toISOString();
  return (
    <section className="figures" aria-label="Alerts">
      <p>
        {figures.map(([name, count, address]) => (
          <Link key={name} href={address} aria-current={name === view.only}>
            <b>{count === undefined ? '–' : formatCount(count)}</b> {name}
          </Link>
        ))}
      </p>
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
