import type { ShownSilence, SilencePage } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Button, TextInput } from '../shared/controls.tsx';
import { Blank, useParameters } from '../shared/page.tsx';
import { useAction } from '../shared/queries.ts';
import { toggled } from '../shared/view.ts';
import { formatCount } from '../shared/words.ts';
import { expireSilences, extendSilences } from './changes.ts';
import { listsOf } from './draft.ts';
import { SilenceCells } from './rows.tsx';

const ROWS_SHOWN = 40;

interface Props {
  readonly page: SilencePage;
  readonly isEnded: boolean;
  readonly mayChange: boolean;
  readonly now: number;
}

/** Quotes are ignored, so that `team=db` finds `team="db"`. */
function hasWords(silence: ShownSilence, words: string): boolean {
  const plain = (text: string): string => text.replaceAll('"', '').toLowerCase();
  const text = plain([...listsOf(silence).flat(), silence.comment, silence.createdBy].join(' '));
  return (
    words === silence.id ||
    plain(words)
      .split(/\s+/)
      .every((word) => text.includes(word))
  );
}

export function SilenceList(props: Props): ReactElement {
  const { page, isEnded, mayChange } = props;
  const [parameters, change] = useParameters();
  const [ids, select] = useState<readonly string[]>([]);
  const [limit, setLimit] = useState(ROWS_SHOWN);
  const words = parameters.get('find') ?? '';
  const found = page.silences.filter((silence) => hasWords(silence, words));
  const rows = found.slice(0, limit);
  // Only what people can see is changed.
  const selected = rows.filter(({ id }) => mayChange && ids.includes(id));
  return (
    <div className="list">
      <div className="toolbar">
        <Button aria-pressed={!isEnded} onClick={() => change({ state: '' })}>
          Current
        </Button>
        <Button aria-pressed={isEnded} onClick={() => change({ state: 'ended' })}>
          Ended
        </Button>
        <TextInput
          className="input silence-find"
          type="search"
          aria-label="Find silences"
          placeholder="Label, reason or owner"
          value={words}
          onText={(typed) => change({ find: typed })}
        />
        {selected.length > 0 && <BulkActions silences={selected} />}
      </div>
      {rows.length > 0 ? (
        <Table {...props} rows={rows} ids={ids} select={select} />
      ) : (
        <Blank
          title={
            words !== ''
              ? 'No silence matches'
              : isEnded
                ? 'No silence has ended recently'
                : 'Nothing is silenced'
          }
        >
          A silence holds back the notifications of matching alerts for a while.
        </Blank>
      )}
      {found.length > limit && (
        <Button className="more" onClick={() => setLimit(limit + ROWS_SHOWN)}>
          Show more of {formatCount(found.length)}
        </Button>
      )}
      {page.next !== undefined && (
        <p className="empty">
          This page covers {formatCount(page.silences.length)} of {formatCount(page.total)} silences. Search
          to find the others.
        </p>
      )}
    </div>
  );
}

interface TableProps extends Props {
  readonly rows: readonly ShownSilence[];
  readonly ids: readonly string[];
  readonly select: (ids: readonly string[]) => void;
}

const Table = ({ page, isEnded, mayChange, now, rows, ids, select }: TableProps): ReactElement => (
  <table className="table stacked silence-table">
    <thead>
      <tr>
        {mayChange && (
          <th>
            <input
              type="checkbox"
              aria-label="Select all"
              checked={rows.every(({ id }) => ids.includes(id))}
              onChange={({ target }) => select(target.checked ? rows.map(({ id }) => id) : [])}
            />
          </th>
        )}
        <th>Alerts with</th>
        <th>Why</th>
        <th>{isEnded ? 'Ended' : 'Ends'}</th>
        <th className="right">Hides now</th>
        <th>Last hid</th>
        <th>Owner</th>
      </tr>
    </thead>
    <tbody>
      {rows.map((silence) => (
        <tr key={silence.id}>
          {mayChange && (
            <td className="silence-select">
              <label>
                <input
                  type="checkbox"
                  aria-label={`Select ${listsOf(silence).join()}`}
                  checked={ids.includes(silence.id)}
                  onChange={() => select(toggled(ids, silence.id))}
                />
              </label>
            </td>
          )}
          <SilenceCells silence={silence} usageSince={page.usageSince} now={now} />
        </tr>
      ))}
    </tbody>
  </table>
);

function BulkActions({ silences }: { readonly silences: readonly ShownSilence[] }): ReactElement {
  const extend = useAction('Cannot extend the silences', (by: string) => extendSilences(silences, by));
  const expire = useAction('Cannot expire the silences', () => expireSilences(silences));
  return (
    <div className="toolbar silence-bulk">
      <b className="not-phone">{silences.length} selected</b>
      <span className="dim">Extend by</span>
      {['1h', '4h', '1d'].map((by) => (
        <Button key={by} disabled={extend.isPending} onClick={() => extend.mutate(by)}>
          {by}
        </Button>
      ))}
      <Button disabled={expire.isPending} onClick={() => expire.mutate()}>
        Expire now
      </Button>
    </div>
  );
}
