import type { DeadLetterSummary, ReceiverHealth } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Button, Table } from '../shared/controls.tsx';
import { useParameters } from '../shared/page.tsx';
import { shortError } from '../shared/problem.ts';
import { isFailing } from '../shared/receiver-words.ts';
import { Time } from '../shared/time.tsx';
import { counted, formatAge, formatCount } from '../shared/words.ts';
import { ResendButton, TestButton } from './receiver-actions.tsx';

const ROWS_AT_ONCE = 25;

interface Props {
  readonly letters: readonly DeadLetterSummary[];
  readonly now: string;
}

const keyOf = ({ index, integration, receiver }: ReceiverHealth | DeadLetterSummary): string =>
  `${receiver}/${integration}/${index}`;

const lastMessage = (at: string, now: string): string =>
  at === '' ? 'nothing sent yet' : `last message ${formatAge(Date.parse(now) - Date.parse(at))} ago`;

/** Receivers that need attention have a row each, and so has the one that the list is filtered by. The others fold. */
export function Receivers({
  letters,
  now,
  receivers,
}: Props & { readonly receivers: readonly ReceiverHealth[] }): ReactElement {
  const [parameters] = useParameters();
  const [unfolded, setUnfolded] = useState(0);
  const withLetters = new Set(letters.map(keyOf));
  const rankOf = (each: ReceiverHealth): number =>
    each.receiver === parameters.get('receiver')
      ? 3
      : isFailing(each)
        ? 2
        : Number(each.state === 'unconfirmed' || withLetters.has(keyOf(each)));
  const sorted = receivers.toSorted((left, right) => rankOf(right) - rankOf(left));
  const shown = Math.min(ROWS_AT_ONCE, sorted.filter((each) => rankOf(each) > 0).length) + unfolded;
  const folded = sorted.slice(shown);
  const failing = folded.filter(isFailing).length;
  const unused = folded.filter(({ state }) => state === 'unused').length;
  const unconfirmed = folded.filter(({ state }) => state === 'unconfirmed').length;
  const latest =
    folded
      .map(({ lastDeliveredAt }) => lastDeliveredAt ?? '')
      .sort()
      .at(-1) ?? '';
  if (receivers.length === 0)
    return <p className="notice">No receiver has an integration, so nobody can be notified.</p>;
  return (
    <section className="list delivery-receivers" aria-label="Receivers">
      <Table>
        {sorted.slice(0, shown).map((health) => (
          <Receiver
            key={keyOf(health)}
            health={health}
            letters={letters.filter((each) => keyOf(each) === keyOf(health))}
            now={now}
          />
        ))}
        {folded.length > 0 && (
          <tr>
            <th scope="row">{counted(folded.length, shown === 0 ? 'receiver' : 'other')}</th>
            <td>
              {failing > 0 ? (
                <b className="bad">✕ {failing} failing</b>
              ) : unconfirmed > 0 ? (
                <span className="warn-text">? {unconfirmed} unconfirmed</span>
              ) : unused > 0 && latest !== '' ? (
                <span className="dim">
                  {folded.length - unused} working, {unused} untried
                </span>
              ) : (
                <Working at={latest} now={now} />
              )}
            </td>
            <td className="fill not-phone" />
            <td />
            <td className="right">
              <Button className="button small" onClick={() => setUnfolded(unfolded + ROWS_AT_ONCE)}>
                Show
              </Button>
            </td>
          </tr>
        )}
      </Table>
    </section>
  );
}

const Working = ({ at, now }: { readonly at: string; readonly now: string }): ReactElement => (
  <span className="dim">
    {at !== '' && <span className="good-text">✓ </span>}
    {lastMessage(at, now)}
  </span>
);

function Receiver({ health, letters, now }: Props & { readonly health: ReceiverHealth }): ReactElement {
  const { error, index, integration, receiver, statusCode, waiting } = health;
  return (
    <tr>
      <th scope="row">
        {receiver}{' '}
        <span className="delivery-kind">
          {integration}
          {index > 0 && ` ${index + 1}`}
        </span>
      </th>
      <td>
        <State health={health} now={now} />
      </td>
      <td className="fill dim" title={error}>
        {error !== '' && shortError(error, statusCode)}
      </td>
      <td className="right">
        {waiting > 0 && `${formatCount(waiting)} waiting `}
        {letters.length > 0 && <b className="bad">{formatCount(letters.length)} not delivered</b>}
      </td>
      <td>
        <div className="row-buttons">
          {letters.length > 0 && <ResendButton label="Resend all" letters={letters} />}
          <TestButton label="Test" of={health} />
        </div>
      </td>
    </tr>
  );
}

function State({
  health: { failingSince, lastDeliveredAt, pausedUntil, state },
  now,
}: {
  readonly health: ReceiverHealth;
  readonly now: string;
}): ReactElement {
  const since = failingSince !== null && (
    <>
      {' '}
      since <Time at={failingSince} now={now} />
    </>
  );
  if (state === 'refused') return <b className="bad">✕ refused{since}</b>;
  if (state === 'failing') return <span className="warn-text">↻ failing{since}, retrying</span>;
  if (state === 'unconfirmed')
    return <span className="warn-text">? {lastMessage(lastDeliveredAt ?? '', now)}, unconfirmed</span>;
  if (pausedUntil !== null)
    return (
      <span className="warn-text">
        ↻ rate limited until <Time at={pausedUntil} now={now} />
      </span>
    );
  return <Working at={lastDeliveredAt ?? ''} now={now} />;
}
