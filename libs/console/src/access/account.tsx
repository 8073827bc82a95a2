/** Shows in the top bar who is signed in, and which tenant and labels they see. Without a login it shows nothing. */
import type { Me } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Select } from '../shared/controls.tsx';
import { root } from '../shared/server.ts';
import { limitWords, rolesOf } from './rights.ts';
import { SignInLink, SignOut } from './sign-in.tsx';
import { useMe } from './use-me.ts';

export function Account(): ReactElement {
  const me = useMe();
  return (
    <div className="account">
      {me.tenants.length > 1 && <TenantChoice me={me} />}
      {me.name === '' ? me.canSignIn && <SignInLink className="button" /> : <Person me={me} />}
    </div>
  );
}

/** Another tenant is a new page, so that no data of the previous one remains. */
const TenantChoice = ({ me }: { readonly me: Me }): ReactElement => (
  <Select
    aria-label="Tenant"
    value={me.tenant}
    onText={(text) => location.assign(`${root}?tenant=${encodeURIComponent(text)}`)}
  >
    {me.tenants.map((name) => (
      <option key={name} value={name}>
        {name || 'Default tenant'}
      </option>
    ))}
  </Select>
);

function Person({ me }: { readonly me: Me }): ReactElement {
  const limit = limitWords(me.rights.view);
  return (
    <>
      <button type="button" className="account-button" popoverTarget="account" title={me.name}>
        <span className="hidden">Signed in as {me.name}</span>
        {limit !== '' && <span className="account-limit">only {limit}</span>}
        <i aria-hidden="true">{[...me.name][0]}</i>
      </button>
      <div id="account" popover="auto">
        <b>{me.name}</b>
        <dl>
          <dt>Role</dt>
          <dd>
            {rolesOf(me).map((role) => (
              <p key={role}>{role}</p>
            ))}
          </dd>
          {me.tenant !== '' && (
            <>
              <dt>Tenant</dt>
              <dd>{me.tenant}</dd>
            </>
          )}
          {me.groups.length > 0 && (
            <>
              <dt>Groups</dt>
              <dd>{me.groups.join(', ')}</dd>
            </>
          )}
        </dl>
        {me.method === 'oidc' && <SignOut />}
      </div>
    </>
  );
}
