import { getNotifications } from '@tocsin/api';
import type { ReactElement } from 'react';
import { GroupName } from '../delivery/group-name.tsx';
import { VERDICT_SIGNS } from '../shared/notified-list.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';

const SHOWN_MAX = 15;
const SIGNS = {
  delivered: 'notified',
  unconfirmed: 'unconfirmed',
  retrying: 'retrying',
  failed: 'failed',
} as const;

/** What was sent last, for the time when nothing fires. */
export function Recent({ at }: { readonly at: string }): ReactElement | null {
  const { data, error } = useEndpoint(getNotifications, { limit: SHOWN_MAX });
  const notifications = data?.notifications ?? [];
  if (notifications.length === 0) return <UpdateErrors of={{ 'the last notifications': error }} />;
  return (
    <section className="recent">
      <h2>Last notifications</h2>
      <UpdateErrors of={{ 'the last notifications': error }} />
      <ol className="list">
        {notifications.slice(0, SHOWN_MAX).map((each) => (
          <li key={each.id}>
            <Time at={each.at} now={at} />
            <span className="verdicts">
              <span className={SIGNS[each.outcome]}>
                <i aria-hidden="true">{VERDICT_SIGNS[SIGNS[each.outcome]]}</i>
                {each.receiver}
                <span className="hidden"> {each.outcome}</span>
              </span>
            </span>
            <GroupName labels={each.groupLabels} names={each.alertNames} />
            <span className="dim">
              {each.firing > 0 ? `${each.firing} firing` : `${each.resolved} resolved`}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}
