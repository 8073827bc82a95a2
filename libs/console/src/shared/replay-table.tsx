/** What the reports of replays in Lab and History share. */
import type { ShownReplay } from '@tocsin/api';
import { useState, type ReactElement, type ReactNode } from 'react';
import { Button, Table } from './controls.tsx';
import { counted, formatCount, formatTime, listed, withLocalTimes } from './words.ts';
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
  return (
    <div className="list replay-table">
      <h3 className="toolbar">{title}</h3>
      <Table head={head}>
        {rows.slice(0, shown).map((row, index) => (
          <tr key={index}>
            {cellsOf(row).map((cell, at) =>
              at === 0 ? (
                <th key={at} scope="row">
                  {cell}
                </th>
              ) : (
                <td key={at} className={head[at]?.startsWith('#') ? 'right' : undefined}>
                  <span className="only-phone dim">{head[at]?.replace('#', '')}: </span>
                  {cell}
                </td>
              ),
            )}
          </tr>
        ))}
      </Table>
      {rows.length > shown && (
        <Button className="link more" onClick={() => setShown(shown + ROWS_MAX)}>
          Show more ({formatCount(rows.length - shown)})
        </Button>
      )}
    </div>
  );
}

export function trustWords({ from, to, trust }: Pick<ShownReplay, 'from' | 'to' | 'trust'>): string {
  if (trust === undefined) return 'Trust: unknown, because the sent messages cannot be read.';
  const { matched, missingReplicas, replayed, sent } = trust;
  if (sent + replayed === 0) return 'Trust: unknown, because no message was sent.';
  const share = Math.floor((100 * matched) / (sent + replayed - matched));
  return [
    `Trust: ${share}%. The replay of the running configuration has ${formatCount(matched)} of ${counted(sent, 'message')} sent`,
    trust.from !== from && ` since ${formatTime(trust.from, to)}`,
    `, and ${replayed === matched ? 'no others' : counted(replayed - matched, 'other')}.`,
    share < 100 &&
      ' They differ if the configuration has changed, a receiver has failed, or the history has gaps.',
    missingReplicas.length > 0 && ` ${listed(missingReplicas)} did not answer.`,
  ]
    .filter(Boolean)
    .join('');
}

export const Warnings = ({ to, warnings }: Pick<ShownReplay, 'to' | 'warnings'>): ReactElement => (
  <>
    {warnings.slice(0, 20).map((warning) => (
      <p key={warning} className="notice">
        {withLocalTimes(warning, to)}
      </p>
    ))}
  </>
);
