import type { Preview } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Message } from '../message/message.tsx';
import { Time } from '../shared/time.tsx';
import { formatAge, shortReason, withLocalTimes } from '../shared/words.ts';

const STEPS_MAX = 3;

/** A card for each receiver of the alert: when it is notified, and with which text. */
export function Messages({ preview }: { readonly preview: Preview }): ReactElement {
  const { at: startsAt, end, reachedAt, receivers, warnings } = preview;
  const now = new Date().toISOString();
  return (
    <ul className="lab-messages">
      {receivers.map(({ isFallback, messages, outcome, receiver, routeId, steps }, position) => (
        <li key={routeId + receiver} className="card">
          <h3>
            <b>{receiver}</b>
            {isFallback && <span className="dim"> as fallback</span>}
            {outcome !== 'notified' && (
              <span className="warn-text">
                {' '}
                would not be notified
                {outcome === 'not-yet' &&
                  ` within ${formatAge(Date.parse(reachedAt) - Date.parse(startsAt))}`}
              </span>
            )}
          </h3>
          {outcome === 'no-integration' && <p className="dim">It has no integration.</p>}
          {steps.slice(0, STEPS_MAX).map(({ at, kind, reason }, index) => (
            <p key={index} className="lab-step">
              <Time at={at} now={now} withSeconds />
              <span>
                {kind === 'notification' ? shortReason(reason) : `◐ ${withLocalTimes(reason, now)}`}{' '}
                <span className="dim">
                  · after {formatAge(Date.parse(at) - Date.parse(startsAt))}
                  {index === STEPS_MAX - 1 && steps.length > STEPS_MAX && ', and more later'}
                </span>
              </span>
            </p>
          ))}
          {messages.map(({ index, integration, errors, text }) => (
            <details key={integration + index} open={position === 0 || errors.length > 0}>
              <summary>{integration} message</summary>
              {errors.map((error) => (
                <p key={error} className="bad">
                  {error}
                </p>
              ))}
              {text === '' ? (
                <p className="dim">The text is unknown until it is sent.</p>
              ) : (
                <Message integration={integration} request={text} />
              )}
            </details>
          ))}
        </li>
      ))}
      {end === 'limit' && (
        <li className="dim">
          The preview ends at <Time at={reachedAt} now={now} />, because the rest needs too much work.
        </li>
      )}
      {warnings.map((warning) => (
        <li key={warning} className="notice">
          {warning}
        </li>
      ))}
    </ul>
  );
}
