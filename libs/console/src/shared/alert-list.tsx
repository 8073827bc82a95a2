import { useVirtualizer } from '@tanstack/react-virtual';
import { getAlertPage, type ShownAlert, type ShownProblem } from '@tocsin/api';
import { useRef, type ReactElement } from 'react';
import { Link } from 'wouter';
import { useEndpoint } from './queries.ts';
import { matchersOfLabels, selectionOf, type View } from './view.ts';
import { counted, formatAge } from './words.ts';

const ALERTS_MAX = 500;
const ROW_PX = 26;

/** The alerts of a problem, with only those labels that differ. */
export function AlertList({
  at,
  problem,
  view,
}: {
  readonly problem: ShownProblem;
  readonly at: string;
  /** The problem was found in this view, which may leave out some of its alerts. */
  readonly view?: View;
}): ReactElement {
  // Servers that do not know the key still understand the matchers.
  const filter = [...matchersOfLabels(problem.labels), ...(view?.filters ?? [])];
  const { data, error } = useEndpoint(getAlertPage, {
    ...selectionOf(view),
    filter,
    problem: problem.key,
    sort: 'startsAt',
    limit: ALERTS_MAX,
  });
  const box = useRef<HTMLDivElement>(null);
  const alerts = data?.alerts ?? [];
  const count = problem.firing + problem.inhibited + problem.silenced;
  const rows = useVirtualizer({
    count: alerts.length,
    getScrollElement: () => box.current,
    estimateSize: () => ROW_PX,
    overscan: 5,
  });
  if (error !== null) return <p className="bad">Cannot read its alerts: {error.message}</p>;
  // The height is known before the alerts arrive.
  const height = Math.min(10, count) * ROW_PX;
  return (
    <>
      <div className="alert-list" ref={box} style={{ height }} tabIndex={count > 10 ? 0 : -1}>
        <ul style={{ height: rows.getTotalSize() }}>
          {rows.getVirtualItems().map(({ index, start }) => {
            const alert = alerts[index];
            return (
              alert !== undefined && (
                <li key={alert.fingerprint} style={{ transform: `translateY(${start}px)` }}>
                  <Link href={`/alerts/${alert.fingerprint}`}>
                    <AlertLabels alert={alert} differing={problem.differing} />
                    <span className="state">{stateOf(alert)}</span>
                    <span className="since">{formatAge(Date.parse(at) - Date.parse(alert.startsAt))}</span>
                  </Link>
                </li>
              )
            );
          })}
        </ul>
      </div>
      {data !== undefined && data.total > alerts.length && (
        <p className="dim">
          The oldest {alerts.length} of {counted(data.total, 'alert')}.
        </p>
      )}
    </>
  );
}

const stateOf = ({ status }: ShownAlert): string =>
  status.silencedBy.length > 0 ? 'silenced' : status.inhibitedBy.length > 0 ? 'inhibited' : '';

function AlertLabels({
  alert: { labels },
  differing,
}: {
  readonly alert: ShownAlert;
  readonly differing: readonly string[];
}): ReactElement {
  const names = differing.length > 0 ? differing : Object.keys(labels).filter((name) => name !== 'alertname');
  return (
    <span className="labels">
      {names
        .filter((name) => Object.hasOwn(labels, name))
        .map((name) => (
          <span key={name}>
            {name} <b>{labels[name]}</b>
          </span>
        ))}
    </span>
  );
}
