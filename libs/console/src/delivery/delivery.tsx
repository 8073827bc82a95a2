/** What was sent, whether it worked, and what is stuck. */
import { useQuery } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { useNow } from '../shared/live.ts';
import { PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useReceiverHealth } from '../shared/receiver-health.ts';
import { receiversSummary } from '../shared/receiver-words.ts';
import { replicasQuery } from '../shared/replicas.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { listed } from '../shared/words.ts';
import { DeadLetters } from './dead-letters.tsx';
import { Ledger } from './ledger.tsx';
import { MessageDialog } from './message-dialog.tsx';
import { useDeadLetters } from './receiver-actions.tsx';
import { Receivers } from './receivers.tsx';
import './delivery.css';

export function Delivery(): ReactElement {
  const [parameters, change] = useParameters();
  const now = new Date(useNow(5_000)).toISOString();
  const { data: health, error } = useReceiverHealth();
  const { error: lettersError, letters } = useDeadLetters();
  const { data: replicas } = useQuery(replicasQuery);
  const { missingReplicas = [], receivers = [] } = health ?? {};
  const missing = [...new Set([...missingReplicas, ...(replicas?.missing ?? [])])];
  const summary =
    error === null
      ? receiversSummary({ missingReplicas: missing, receivers })
      : 'The state of the receivers is unknown';
  const id = parameters.get('id');
  return (
    <div className="page">
      <PageHead title="Delivery" summary={health && summary} />
      {missing.length > 0 && (
        <p className="notice">
          <b>{listed(missing)}</b> did not answer, so some notifications may be missing here.
        </p>
      )}
      <UpdateErrors
        of={{ 'the receivers': health ? error : null, 'the undelivered notifications': lettersError }}
      />
      {health === undefined ? (
        <Pending what="the receivers" error={error} />
      ) : (
        <Receivers receivers={receivers} letters={letters} now={now} />
      )}
      {letters.length > 0 && <DeadLetters letters={letters} now={now} />}
      <Ledger receivers={receivers.map(({ receiver }) => receiver)} now={now} />
      {id !== null && <MessageDialog id={id} now={now} onClose={() => change({ id: '' })} />}
    </div>
  );
}
