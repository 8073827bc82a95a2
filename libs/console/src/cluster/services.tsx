/** The processes around the alertmanagers: schedulers, receivers replicas and the database. */
import type { ReplicaDetails } from '@tocsin/alertmanager-http';
import type { ReactElement } from 'react';
import { formatAge, listed } from '../shared/words.ts';

interface Service {
  readonly name: string;
  readonly state: string;
  readonly isFailing?: boolean;
}

type Replicas = readonly ReplicaDetails[];

const reachedBy = (name: string, cutOff: Replicas): Service =>
  cutOff.length === 0
    ? { name, state: 'reachable' }
    : { name, state: `unreachable for ${listed(cutOff.map((each) => each.name))}`, isFailing: true };

function schedulersOf(replicas: Replicas, now: number): readonly Service[] {
  const seen = replicas
    .flatMap(({ schedulers }) => schedulers)
    .sort((left, right) => left.lastAlertAt - right.lastAlertAt);
  return seen.map(({ lastAlertAt, name }) => ({
    name,
    state: `last alert ${formatAge(now - lastAlertAt)} ago`,
  }));
}

const receiversOf = (replicas: Replicas): readonly Service[] =>
  replicas
    .flatMap(({ receivers }) => receivers)
    .map(({ address }) =>
      address === 'in-process'
        ? { name: 'Built in', state: 'each alertmanager sends its own messages' }
        : reachedBy(
            address,
            replicas.filter(({ receivers }) =>
              receivers.some((each) => each.address === address && each.isUnreachable),
            ),
          ),
    );

const storesOf = (replicas: Replicas): readonly Service[] =>
  replicas.map(({ database }) =>
    database === 'none'
      ? { name: 'None', state: 'each alertmanager keeps its own state' }
      : reachedBy(
          'PostgreSQL',
          replicas.filter((each) => each.database === 'unreachable'),
        ),
  );

export function Services({
  now,
  replicas,
}: {
  readonly replicas: Replicas;
  readonly now: number;
}): ReactElement {
  const unknown = replicas.length === 0 ? 'Unknown' : undefined;
  return (
    <div className="cluster-cards">
      <ServiceList
        title="Schedulers"
        services={schedulersOf(replicas, now)}
        otherwise={unknown ?? 'None has sent alerts over gRPC in the last hour.'}
      />
      <ServiceList
        title="Receivers replicas"
        services={receiversOf(replicas)}
        otherwise={unknown ?? 'None was found, so nobody can be notified.'}
      />
      <ServiceList title="Database" services={storesOf(replicas)} otherwise="Unknown" />
    </div>
  );
}

/** If a name appears several times, the last entry counts. */
function ServiceList({
  otherwise,
  services,
  title,
}: {
  readonly title: string;
  readonly services: readonly Service[];
  readonly otherwise: string;
}): ReactElement {
  const rows = [...new Map(services.map((each) => [each.name, each])).values()].sort((left, right) =>
    left.name.localeCompare(right.name),
  );
  return (
    <section>
      <h2>{title}</h2>
      <ul className="list cluster-services">
        {rows.map(({ isFailing, name, state }) => (
          <li key={name}>
            <b>{name}</b>{' '}
            <span className={isFailing ? 'warn-text' : 'dim'}>
              {isFailing && '✕ '}
              {state}
            </span>
          </li>
        ))}
        {rows.length === 0 && <li className="dim">{otherwise}</li>}
      </ul>
    </section>
  );
}
