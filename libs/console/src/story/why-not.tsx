import { getExplanation, getReceiversHealth } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useEndpoint } from '../shared/queries.ts';
import { withLocalTimes } from '../shared/words.ts';

/** Answers why any receiver was not notified, also one that the alert does not reach. */
export function WhyNot({
  at,
  fingerprint,
}: {
  readonly fingerprint: string;
  readonly at: string;
}): ReactElement {
  const [receiver, setReceiver] = useState('');
  const { data: health } = useEndpoint(getReceiversHealth, {});
  const { data, error } = useEndpoint(
    getExplanation,
    { fingerprint, receiver },
    { enabled: receiver !== '' },
  );
  const names = [...new Set((health?.receivers ?? []).map((each) => each.receiver))];
  const [first = ''] = data?.summary ?? [];
  // With this verdict, the answer already has the first reason.
  const others = (data?.receiver?.reasons ?? [])
    .slice(data?.verdict === 'not-reached' ? 1 : 0)
    .map((reason) => `Also: ${reason}.`);
  return (
    <div className="why-not">
      <label>
        Why not{' '}
        <select value={receiver} onChange={({ currentTarget }) => setReceiver(currentTarget.value)}>
          <option value="">choose a receiver</option>
          {names.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        ?
      </label>
      {error !== null && receiver !== '' && <p className="bad">{error.message}</p>}
      {receiver !== '' && [first, ...others].map((text) => <p key={text}>{withLocalTimes(text, at)}</p>)}
    </div>
  );
}
