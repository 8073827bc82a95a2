import { getEvents, type ProblemPage, type ReceiverHealth, type ReceiversHealth } from '@tocsin/api';
import type { ReactElement } from 'react';
import type { Assurance } from '../shared/assurance.ts';
import { TextLink } from '../shared/controls.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { alertsAddress } from '../shared/view.ts';
import { counted } from '../shared/words.ts';

/** The headline while nothing fires. */
export function Quiet({
  health,
  page,
  quiet: { kind, text, title, tone },
}: {
  readonly page: ProblemPage;
  readonly health: ReceiversHealth | undefined;
  readonly quiet: Assurance['quiet'];
}): ReactElement {
  const last = (health?.receivers ?? []).reduce<ReceiverHealth | undefined>(
    (found, each) => ((each.lastDeliveredAt ?? '') > (found?.lastDeliveredAt ?? '') ? each : found),
    undefined,
  );
  const hidden = page.counts.inhibited + page.counts.silenced;
  const mayBeUnused = tone === 'unconfirmed' && health !== undefined && last === undefined && hidden === 0;
  const { data: received } = useEndpoint(
    getEvents,
    { type: 'alert-received', limit: 1 },
    { enabled: mayBeUnused },
  );
  if (mayBeUnused && received?.events.length === 0) return <NoAlertsYet />;
  return (
    <section className={`headline ${tone}`} aria-label="Overview">
      <p className="kind">{kind}</p>
      <h1>{title}</h1>
      <p>{text}</p>
      <p>
        {last?.lastDeliveredAt ? (
          <>
            Last message at <Time at={last.lastDeliveredAt} now={page.at} strong /> to {last.receiver},{' '}
            {last.state === 'unconfirmed' ? 'unconfirmed' : 'delivered'}.
          </>
        ) : (
          health !== undefined && 'No message has been delivered yet.'
        )}
        {hidden > 0 && (
          <>
            {' '}
            <TextLink href={alertsAddress({})}>{counted(hidden, 'alert')}</TextLink>{' '}
            {hidden === 1 ? 'is' : 'are'} silenced or inhibited.
          </>
        )}
      </p>
    </section>
  );
}

const NoAlertsYet = (): ReactElement => (
  <section className="headline" aria-label="Overview">
    <p className="kind warn">Does Prometheus send its alerts here?</p>
    <h1>No alert has arrived yet</h1>
    <p>
      This replica has received no alert since it started. Let Prometheus send alerts to every replica; this
      one is <code>{location.host}</code>.
    </p>
  </section>
);
