/** What the reports of replays in Lab and History share. */
import { useState, type ReactElement, type ReactNode } from 'react';
import { formatCount } from './words.ts';
import './replay-table.css';

const ROWS_FIRST = 5;
const ROWS_MAX = 100;

export const timeZone: string = new Intl.DateTimeFormat().resolvedOptions().timeZone;

let last: Promise<unknown> = Promise.resolve();

/** A replica runs one replay at a time. So a request waits for the one before, and is dropped if it is outdated by then. */
export function inTurn<T>(signal: AbortSignal, ask: () => Promise<T>): Promise<T> {
  const answer = last.then(() => (signal.throwIfAborted(), ask()));
  last = answer.catch(() => undefined);
  return answer;
}

interface Props<Row> {
  readonly title: ReactNode;
  /** A heading that begins with `#` stands above numbers. */
  readonly head: readonly string[];
  readonly rows: readonly Row[];
  readonly cellsOf: (row: Row) => readonly ReactNode[];
}

/** Shows nothing without rows. */
export function ReplayTable<Row>({ cellsOf, head, rows, title }: Props<Row>): ReactElement | null {
  const [shown, setShown] = useState(ROWS_FIRST);
  if (rows.length === 0) return null;
  const columns = head.map((name) => ({
    name: name.replace('#', ''),
    className: name.startsWith('#') ? 'right' : undefined,
  }));
  return (
    <div className="list replay-table">
      <h3 className="toolbar">{title}</h3>
      <table className="table stacked">
        <thead>
          <tr>
            {columns.map(({ className, name }) => (
              <th key={name} className={className}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row, index) => (
            <tr key={index}>
              {cellsOf(row).map((cell, at) =>
                at === 0 ? (
                  <th key={at} scope="row">
                    {cell}
                  </th>
                ) : (
                  <td key={at} className={columns[at]?.className}>
                    <span className="only-phone dim">{columns[at]?.name}: </span>
                    {cell}
                  </td>
                ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <button type="button" className="link more" onClick={() => setShown(shown + ROWS_MAX)}>
          Show more ({formatCount(rows.length - shown)})
        </button>
      )}
    </div>
  );
}
