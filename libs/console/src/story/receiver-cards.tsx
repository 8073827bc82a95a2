import { useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { ResendButton, TestButton, useDeadLetters } from '../delivery/receiver-actions.tsx';
import { Message } from '../message/message.tsx';
import { attemptCount } from '../shared/attempts.ts';
import { Button } from '../shared/controls.tsx';
import { VERDICT_SIGNS } from '../shared/notified-list.tsx';
import { isUnnotified, VERDICT_WORDS } from '../shared/notified.ts';
import { useSentMessage } from '../shared/sent-message.ts';
import { isFailure, type ReceiverCard } from './story-facts.ts';
import { Time } from '../shared/time.tsx';
import { counted, listed, withLocalTimes } from '../shared/words.ts';

interface Props<T> {
  readonly at: string;
  readonly card: T;
}

export const ReceiverCards = ({
  at,
  cards,
}: {
  readonly cards: readonly ReceiverCard[];
  readonly at: string;
}): ReactElement => (
  <ul className="cards">
    {cards.map((card) => (
      <li
        key={card.key}
        className={isUnnotified(card) || (card.missing && card.verdict !== 'muted') ? 'failed' : card.verdict}
      >
        <h3>
          <i aria-hidden="true">{VERDICT_SIGNS[card.verdict]}</i> {card.receiver}{' '}
          <span>
            {card.integration} · {card.missing}{' '}
            {card.facts?.isPartial ? 'partly notified' : VERDICT_WORDS[card.verdict]}
          </span>
        </h3>
        <p>
          <CardText card={card} at={at} />
        </p>
        {card.sent[0] !== undefined && (
          <SentMessage id={card.sent[0].id}>
            {isUnnotified(card) && <Repair sent={card.sent[0]} />}
          </SentMessage>
        )}
      </li>
    ))}
  </ul>
);

function CardText({ at, card }: Props<ReceiverCard>): ReactElement {
  const { error, facts, sent, verdict } = card;
  if (card.note !== undefined && facts === undefined) return <>{card.note}</>;
  const next = facts?.next?.wouldSend === true ? facts.next.flushAt : null;
  if (isUnnotified(card) && sent[0] !== undefined) {
    const failed = sent.filter(({ outcome }) => isFailure(outcome));
    const [attempts, count] = [failed.flatMap((each) => each.attempts), attemptCount(failed)];
    const isMinimum = failed.some((each) => each.mayHaveEarlierAttempts);
    const first = attempts.reduce((oldest, each) => (each.at < oldest ? each.at : oldest), sent[0].at);
    return (
      <>
        Failed {attempts.length === 1 ? `${isMinimum ? 'at least ' : ''}once` : `${count} times`},{' '}
        {isMinimum ? 'already' : 'first'} at <Time at={first} now={at} withSeconds strong />: <b>{error}</b>.
        {verdict === 'retrying'
          ? ' Tocsin keeps trying.'
          : next !== null && (
              <>
                {' '}
                Next try at <Time at={next} now={at} withSeconds strong />.
              </>
            )}
      </>
    );
  }
  const delivered = sent.filter(({ outcome }) => !isFailure(outcome));
  const [last] = delivered;
  if ((verdict !== 'notified' && verdict !== 'unconfirmed') || last === undefined)
    return <>{withLocalTimes(facts?.detail ?? '', at)}</>;
  return (
    <>
      {delivered.length === 1 ? 'Once, at ' : `${delivered.length} times, last at `}
      <Time at={last.at} now={at} withSeconds strong /> by <b>{listed(last.deliveredBy)}</b>
      {last.isDuplicate && <b className="bad"> (twice)</b>}, with{' '}
      {counted(last.firing + last.resolved, 'alert')}.
      {verdict === 'unconfirmed' && ' The server redirected it, so it may not have arrived.'}
      {next !== null && (
        <>
          {' '}
          Next at <Time at={next} now={at} /> if nothing changes.
        </>
      )}
    </>
  );
}

/** The message as it was sent, without secrets. */
function SentMessage({ children, id }: { readonly id: string; readonly children: ReactNode }): ReactElement {
  const [isOpen, setOpen] = useState(false);
  const { error, request, sent, whyNone } = useSentMessage(id, isOpen);
  return (
    <>
      <div className="actions">
        <Button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Hide the message' : 'See the message'}
        </Button>
        {children}
      </div>
      {isOpen && error !== null && <p className="bad">{error.message}</p>}
      {isOpen &&
        sent !== undefined &&
        (request === undefined ? (
          <p>{whyNone}</p>
        ) : (
          <Message integration={sent.integration} request={request} />
        ))}
    </>
  );
}

function Repair({ sent }: { readonly sent: ReceiverCard['sent'][number] }): ReactElement {
  const letters = useDeadLetters().letters.filter(({ id }) => id === sent.id);
  return (
    <>
      <TestButton label="Send a test" of={sent} />
      <Link className="button" href={`/delivery?receiver=${encodeURIComponent(sent.receiver)}`}>
        Open receiver
      </Link>
      {letters.length > 0 && <ResendButton label="Send it again" letters={letters} />}
    </>
  );
}
