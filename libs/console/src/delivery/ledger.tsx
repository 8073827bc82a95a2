import { keepPreviousData } from '@tanstack/react-query';
import { getNotifications, pathOf, type NotificationPage } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { attemptCount } from '../shared/attempts.ts';
import { Button, TextButton } from '../shared/controls.tsx';
import { moveFocus, useKeys } from '../shared/keys.ts';
import { Blank, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { formatCount, formatDelay, listed, shortReason } from '../shared/words.ts';
import { GroupName } from './group-name.tsx';
import { LedgerFilters } from './ledger-filters.tsx';
import { LEDGER_FILTERS, ledgerSearch, searchLedger } from './ledger-search.ts';
import { AttemptResult } from './message-dialog.tsx';
import { OnlyLogged } from './only-logged.tsx';

type Sent = NotificationPage['notifications'][number];

export function Ledger({
  now,
  receivers,
}: {
  readonly receivers: readonly string[];
  readonly now: string;
}): ReactElement {
  const [view, change] = useParameters();
  const search = ledgerSearch(view);
  const { data, error, isPlaceholderData } = useEndpoint(getNotifications, search, {
    queryFn: () => searchLedger(search, (page) => call(getNotifications, page)),
    placeholderData: keepPreviousData,
    meta: { isCostly: true },
  });
  const next = data?.next ?? null;
  return (
    <>
      <section className="delivery-ledger">
        <h2>
          Notifications <span>of all replicas, newest first</span>
        </h2>
        <div className="list" aria-busy={isPlaceholderData}>
          <LedgerFilters receivers={receivers} />
          {data === undefined ? (
            <Pending what="the notifications" error={error} />
          ) : (
            <UpdateErrors of={{ 'the notifications': error }} />
          )}
          {data?.notifications.length === 0 && (
            <Blank
              title={
                LEDGER_FILTERS.some((name) => view.has(name))
                  ? 'No notification matches'
                  : 'No notification is recorded'
              }
            >
              {next === null ? (
                'Notifications are listed for 30 days.'
              ) : (
                <>
                  Searched back to <Time at={next} now={now} />.
                </>
              )}
            </Blank>
          )}
          {data !== undefined && data.notifications.length > 0 && (
            <Rows
              key={isPlaceholderData ? '' : pathOf(getNotifications, search)}
              latest={data.notifications}
              now={now}
              open={(id) => change({ id })}
            />
          )}
          {next !== null && (
            <Button className="more" onClick={() => change({ to: next })}>
              Older
            </Button>
          )}
        </div>
      </section>
      {data?.logged && <OnlyLogged logged={data.logged} leftOut={data.loggedLeftOut ?? 0} now={now} />}
    </>
  );
}

interface RowProps {
  readonly now: string;
  readonly open: (id: string) => void;
}

/** Rows do not move under the pointer or the focus. New ones wait in the head of the table. */
function Rows({ latest, ...props }: RowProps & { readonly latest: readonly Sent[] }): ReactElement {
  const [frozen, setFrozen] = useState<readonly Sent[]>();
  useKeys({ j: () => moveFocus('.delivery-open', 1), k: () => moveFocus('.delivery-open', -1) });
  const rows = frozen?.map((row) => latest.find(({ id }) => id === row.id) ?? row) ?? latest;
  const waiting = latest.filter((row) => !rows.includes(row)).length;
  const [hold, release] = [() => setFrozen(rows), () => setFrozen(undefined)];
  return (
    <table
      className="table stacked"
      onPointerEnter={hold}
      onPointerLeave={release}
      onFocus={({ target }) => target.matches(':focus-visible') && hold()}
      onBlur={({ currentTarget }) => currentTarget.matches(':hover') || release()}
    >
      <thead>
        <tr>
          <th>Time</th>
          <th>Receiver</th>
          <th>
            Problem {waiting > 0 && <TextButton onClick={() => setFrozen(latest)}>{waiting} new</TextButton>}
          </th>
          <th>Reason</th>
          <th className="right">Alerts</th>
          <th>Result</th>
          <th className="right">Took</th>
          <th>Replica</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((sent) => (
          <Row key={sent.id} sent={sent} {...props} />
        ))}
      </tbody>
    </table>
  );
}

function Row({ now, open, sent }: RowProps & { readonly sent: Sent }): ReactElement {
  const { at, attempts, deliveredBy, firing, groupLabels, id, isDuplicate, reason, receiver, resolved } =
    sent;
  const deciding = attempts.find(({ status }) => status === 'delivered') ?? attempts.at(-1);
  return (
    <tr onClick={() => open(id)}>
      <td className="dim">
        <Time at={at} now={now} withSeconds />
      </td>
      <td>{receiver}</td>
      <td className="fill">
        <button type="button" className="delivery-open">
          <GroupName labels={groupLabels} names={sent.alertNames} />
        </button>
      </td>
      <td className="dim not-phone">{shortReason(reason)}</td>
      <td className="right">
        {firing > 0 ? `${formatCount(firing)} firing` : `${formatCount(resolved)} ended`}
      </td>
      <td>
        {isDuplicate ? (
          <b className="warn-text">! Duplicate</b>
        ) : (
          deciding && <AttemptResult attempt={deciding} />
        )}
        {attempts.length > 1 && <span className="dim"> · {attemptCount([sent])} attempts</span>}
      </td>
      <td className="right dim not-phone">{deciding && formatDelay(deciding.latencyMs)}</td>
      <td className={isDuplicate ? 'warn-text' : 'dim not-phone'}>
        {listed(deliveredBy) || deciding?.replica}
      </td>
    </tr>
  );
}
