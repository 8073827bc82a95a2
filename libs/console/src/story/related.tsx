/** Links from an alert to what suppresses it, to what it inhibits, and to its notifications. */
import { getAlertPage, type Explanation, type SentNotification } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { inhibitedAddress } from '../now/suppressed.tsx';
import { TextButton, TextLink } from '../shared/controls.tsx';
import { whereOf } from '../shared/problem.ts';
import { useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { matchersOfLabels } from '../shared/view.ts';
import { counted } from '../shared/words.ts';
import { editSilence } from '../silences/open.ts';
import { Fact } from './alert-parts.tsx';

const NOTIFICATIONS_SHOWN = 3;
const SILENCES_SHOWN = 8;
const SILENCE_WORDS = { active: 'Silenced by', pending: 'Will be silenced by', expired: 'Was silenced by' };

export function Related({
  explanation: { alert, at, inhibition, silences },
  notifications,
}: {
  readonly explanation: Explanation;
  readonly notifications: readonly SentNotification[];
}): ReactElement {
  const { data } = useEndpoint(
    getAlertPage,
    { inhibitedBy: matchersOfLabels(alert.labels), limit: 1 },
    { enabled: alert.state === 'firing', refetchInterval: 30_000, meta: { isCostly: true } },
  );
  const inhibits = alert.state === 'firing' ? (data?.total ?? 0) : 0;
  const by = inhibition?.sourceLabels ?? {};
  return (
    <>
      {inhibition !== null && (
        <Fact name="Inhibited by">
          {Object.keys(by).length === 0 ? (
            'an alert that you cannot see'
          ) : (
            <TextLink href={`/alerts/${inhibition.source}`}>
              {by['alertname'] ?? 'an alert'} {whereOf({ labels: {}, commonLabels: by })}
            </TextLink>
          )}
        </Fact>
      )}
      {inhibits > 0 && (
        <Fact name="Inhibits">
          <TextLink href={inhibitedAddress(alert)}>{counted(inhibits, 'alert')}</TextLink>
        </Fact>
      )}
      {silences.slice(0, SILENCES_SHOWN).map(({ comment, createdBy, endsAt, id, state }) => (
        <Fact key={id} name={SILENCE_WORDS[state]}>
          <TextButton onClick={() => editSilence(id)}>
            {createdBy || 'an unknown author'}: {comment.slice(0, 200)}
          </TextButton>{' '}
          until <Time at={endsAt} now={at} />
        </Fact>
      ))}
      {notifications.length > 0 && (
        <Fact name="Notifications">
          {notifications.slice(0, NOTIFICATIONS_SHOWN).map(({ at: sentAt, id, outcome, receiver }) => (
            <Link
              key={id}
              className="link alert-line"
              href={`/delivery?fingerprint=${alert.fingerprint}&id=${id}`}
            >
              <Time at={sentAt} now={at} /> to {receiver}, {outcome}
            </Link>
          ))}
          {notifications.length > NOTIFICATIONS_SHOWN && (
            <Link className="link alert-line" href={`/delivery?fingerprint=${alert.fingerprint}`}>
              All its notifications
            </Link>
          )}
        </Fact>
      )}
    </>
  );
}
