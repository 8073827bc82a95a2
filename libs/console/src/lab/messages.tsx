import type { WhatIf } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Message } from '../message/message.tsx';
import { Time } from '../shared/time.tsx';
import { formatAge, shortReason, withLocalTimes } from '../shared/words.ts';

const STEPS_MAX = 3;

/** A card for each route that the alert takes: when its receiver is notified, and with which text. */
export function Messages({
  routes,
  startsAt,
}: Pick<NonNullable<WhatIf['alert']>, 'routes'> & { readonly startsAt: string }): ReactElement {
  const now = new Date().toISOString();
  return (
    <ul className="lab-messages">
      {routes.map(({ messages, receiver, routeId, steps }, position) => (
        <li key={routeId} className="card">
          <h3>
            <b>{receiver}</b>
            {steps.every(({ kind }) => kind !== 'notification') && (
              <span className="warn-text"> would not be notified</span>
            )}
          </h3>
          {messages.length === 0 && <p className="dim">It has no integration.</p>}
          {steps.slice(0, STEPS_MAX).map(({ at, kind, reason }, index) => (
            <p key={at + kind} className="lab-step">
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
          {messages.map(({ index, integration, problems, text }) => (
            <details key={integration + index} open={position === 0 || problems.length > 0}>
              <summary>{integration} message</summary>
              {problems.map((problem) => (
                <p key={problem} className="bad">
                  {problem}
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
    </ul>
  );
}
