import type { ShownRecurringSilence, ShownSilence } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Table, TextLink } from '../shared/controls.tsx';
import { Time } from '../shared/time.tsx';
import { writeView } from '../shared/view.ts';
import { counted, formatAge, HOUR_MS } from '../shared/words.ts';
import { listsOf, matcherText } from './draft.ts';
import { editRecurring, editSilence } from './open.ts';
import { linkedParts, scheduleText } from './words.ts';

interface Props {
  readonly silence: ShownSilence;
  readonly usageSince?: string | undefined;
  readonly now: number;
}

export function SilenceCells(props: Props): ReactElement {
  const { silence } = props;
  const { hides, notApplied, createdBy, annotations, matchers, status } = silence;
  const hidden = writeView({ filters: matchers.map(matcherText), receiver: '', words: '', suppressed: true });
  return (
    <>
      <WhatAndWhy of={silence} edit={editSilence} />
      <td>
        <span className="only-phone dim">{status.state === 'expired' ? 'ended' : 'ends'} </span>
        <End {...props} />
      </td>
      <td className="right">
        {notApplied !== undefined ? (
          <span className="warn-text" title={notApplied}>
            ! no effect
          </span>
        ) : hides ? (
          <TextLink href={`/${hidden}`}>{counted(hides, 'alert')}</TextLink>
        ) : (
          status.state === 'active' && <span className="dim">{hides === 0 ? 'no alerts' : 'unknown'}</span>
        )}
      </td>
      <td className="dim not-phone">{lastHidText(props)}</td>
      <td>
        {createdBy}
        {annotations?.['onBehalfOf'] !== undefined && (
          <span className="dim"> for {annotations['onBehalfOf']}</span>
        )}
      </td>
    </>
  );
}

function lastHidText({ silence: { hides, lastHidAt, startsAt, status }, usageSince, now }: Props): string {
  if (status.state === 'pending') return '';
  if (lastHidAt !== undefined) return hides ? 'now' : `${formatAge(now - Date.parse(lastHidAt))} ago`;
  if (usageSince === undefined) return 'unknown';
  return startsAt >= usageSince ? 'never' : `not in the last ${formatAge(now - Date.parse(usageSince))}`;
}

function End({ silence, now }: Props): ReactElement {
  const { status, startsAt, endsAt, untilResolved, latestEndsAt, endAfterQuiet } = silence;
  const time = (at: string): ReactElement => <Time at={at} now={new Date(now).toISOString()} />;
  if (status.state === 'expired') return time(endsAt);
  const leftMs = Date.parse(endsAt) - now;
  return (
    <>
      {untilResolved ? 'when resolved' : time(endsAt)}{' '}
      {status.state === 'pending' ? (
        <span className="tag">starts {time(startsAt)}</span>
      ) : untilResolved ? (
        latestEndsAt !== undefined && <span className="dim">by {time(latestEndsAt)}</span>
      ) : (
        <span className={leftMs < HOUR_MS ? 'warn-text' : 'dim'}>
          in {formatAge(leftMs)}
          {endAfterQuiet !== undefined && `, or after ${endAfterQuiet} of quiet`}
        </span>
      )}
    </>
  );
}

function WhatAndWhy({
  of,
  edit,
}: {
  readonly of: ShownSilence | ShownRecurringSilence;
  readonly edit: (id: string) => void;
}): ReactElement {
  const matchers = listsOf(of)
    .map((list) => list.join(' '))
    .join(' or ');
  return (
    <>
      <th scope="row">
        <button type="button" className="silence-name mono" title={matchers} onClick={() => edit(of.id)}>
          {matchers}
        </button>
      </th>
      <td className="fill dim" title={of.comment}>
        {'recurringID' in of && <span title="Recurring">↻ </span>}
        {linkedParts(of.comment, of.tickets ?? []).map(({ text, url }, index) =>
          url === undefined ? (
            text
          ) : (
            <a key={index} className="link" href={url} target="_blank" rel="noreferrer">
              {text}
            </a>
          ),
        )}
      </td>
    </>
  );
}

export const RecurringTable = ({
  all,
  now,
}: {
  readonly all: readonly ShownRecurringSilence[];
  readonly now: number;
}): ReactElement => (
  <section>
    <h2>Recurring</h2>
    <div className="list">
      <Table className="table stacked silence-table" head={['Alerts with', 'Why', 'When', 'Next', 'Owner']}>
        {all.map((each) => {
          const next = each.upcoming.find(({ startsAt }) => Date.parse(startsAt) > now);
          return (
            <tr key={each.id}>
              <WhatAndWhy of={each} edit={editRecurring} />
              <td>
                {scheduleText(each.schedule)} <span className="dim">{each.schedule.timeZone}</span>
              </td>
              <td className="dim">{next && `in ${formatAge(Date.parse(next.startsAt) - now)}`}</td>
              <td>{each.createdBy}</td>
            </tr>
          );
        })}
      </Table>
    </div>
  </section>
);
