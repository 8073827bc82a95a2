import type { ReactElement } from 'react';
import type { ServiceGroup } from './service-facts.ts';

export const Services = ({ groups }: { readonly groups: readonly ServiceGroup[] }): ReactElement => (
  <div className="cluster-cards">
    {groups.map(({ otherwise, services, title }) => (
      <section key={title}>
        <h2>{title}</h2>
        <ul className="list cluster-services">
          {services.map(({ isFailing, name, state }) => (
            <li key={name}>
              <b>{name}</b>{' '}
              <span className={isFailing ? 'warn-text' : 'dim'}>
                {isFailing && '✕ '}
                {state}
              </span>
            </li>
          ))}
          {services.length === 0 && <li className="dim">{otherwise}</li>}
        </ul>
      </section>
    ))}
  </div>
);
