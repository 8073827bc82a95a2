import type { SentNotification } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Message } from '../message/message.tsx';
import { attemptCount } from '../shared/attempts.ts';
import { Button, Table, TextLink } from '../shared/controls.tsx';
import { Dialog } from '../shared/dialog.tsx';
import { Pending } from '../shared/page.tsx';
import { shortError } from '../shared/problem.ts';
import { useSentMessage } from '../shared/sent-message.ts';
import { Time } from '../shared/time.tsx';
import { formatCount, formatDelay, listed } from '../shared/words.ts';
import { GroupName } from './group-name.tsx';
import { SentAlerts } from './sent-alerts.tsx';

const ATTEMPTS_MAX = 10;

export function AttemptResult({
  attempt: { error, failure, isRepeat, status, statusCode },
}: {
  readonly attempt: SentNotification['attempts'][number];
}): ReactElement {
  if (failure === 'unconfirmed')
    return (
      <span className="warn-text" title={error}>
        ? unconfirmed
      </span>
    );
  if (status === 'delivered')
    return <span className="good-text">✓ {isRepeat ? 'already delivered' : statusCode || 'delivered'}</span>;
  return (
    <span className={status === 'failed' ? 'bad' : 'warn-text'} title={error}>
      {status === 'failed' ? '✕' : '↻'} {shortError(error, statusCode)}
    </span>
  );
}

/** One notification, with its attempts and the message as it was sent. */
export function MessageDialog({
  id,
  now,
  onClose,
}: {
  readonly id: string;
  readonly now: string;
  readonly onClose: () => void;
}): ReactElement {
  const { error, request, sent, whyNone } = useSentMessage(id);
  return (
    <Dialog label="Notification" className="delivery-message" onClose={onClose}>
      <header>
        <h2>{sent === undefined ? 'Notification' : <GroupName labels={sent.groupLabels} />}</h2>
        <Button onClick={onClose}>Close</Button>
      </header>
      {sent === undefined ? (
        <Pending what="this notification" error={error} />
      ) : (
        <>
          <Facts sent={sent} now={now} />
          <SentAlerts sent={sent} />
          <h3>
            <b>Message as sent</b> <span className="dim">without secrets</span>
          </h3>
          {request === undefined ? (
            <p className="dim">{whyNone}</p>
          ) : (
            <Message integration={sent.integration} request={request} />
          )}
        </>
      )}
    </Dialog>
  );
}

function Facts({ now, sent }: { readonly sent: SentNotification; readonly now: string }): ReactElement {
  const {
    attempts,
    digestOf,
    fingerprints: [fingerprint],
  } = sent;
  const { error = '', traceId = '' } = attempts.at(-1) ?? {};
  return (
    <>
      <p className="dim">
        To <b>{sent.receiver}</b> ({sent.integration}): {sent.reason}, {formatCount(sent.firing)} firing,{' '}
        {formatCount(sent.resolved)} ended{digestOf !== null && `, in a digest of ${digestOf}`}.{' '}
        {fingerprint !== undefined && (
          <TextLink href={`/alerts/${fingerprint}`}>Who else was notified?</TextLink>
        )}
      </p>
      {sent.isDuplicate && (
        <p className="notice">People got this message more than once, from {listed(sent.deliveredBy)}.</p>
      )}
      {sent.outcome !== 'delivered' && <p className="notice bad">{error}</p>}
      <div className="list">
        <Table aria-label="Attempts">
          {attempts.slice(-ATTEMPTS_MAX).map((attempt) => (
            <tr key={attempt.at + attempt.replica}>
              <td className="dim">
                <Time at={attempt.at} now={now} withSeconds />
              </td>
              <td>{attempt.replica}</td>
              <td className="fill">
                <AttemptResult attempt={attempt} />
              </td>
              <td className="right dim not-phone">{formatDelay(attempt.latencyMs)}</td>
            </tr>
          ))}
        </Table>
      </div>
      {attempts.length > ATTEMPTS_MAX && (
        <p className="dim">
          These are the last {ATTEMPTS_MAX} of {attemptCount([sent])} attempts.
        </p>
      )}
      {traceId !== '' && (
        <p className="dim">
          Trace <span className="mono">{traceId}</span>
        </p>
      )}
    </>
  );
}
