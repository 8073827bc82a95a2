/** What people can do about a failing receiver, in Delivery and in a story. */
import { getDeadLetters, resendDeadLetter, testReceivers, type DeadLetterSummary } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { ConfirmButton } from '../shared/dialog.tsx';
import { useAction, useEndpoint } from '../shared/queries.ts';
import { call, RequestError } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { counted } from '../shared/words.ts';
import { resendAll } from './resend.ts';

/** Leaves out letters that the alertmanager still retries, because nobody has to do anything about them. */
export function useDeadLetters(): {
  readonly letters: readonly DeadLetterSummary[];
  readonly error: Error | null;
} {
  const { data = [], error } = useEndpoint(getDeadLetters, { replicas: 'all' }, { meta: { isCostly: true } });
  return { letters: data.filter(({ state }) => state !== 'waiting'), error };
}

/** Resolves with false if nothing had to be sent. */
async function resend(id: string): Promise<boolean> {
  try {
    const { error, status } = await call(resendDeadLetter, { replicas: 'all', body: { id } });
    if (status === 'failed') throw new Error(error);
    return status === 'delivered';
  } catch (error) {
    // The letter was sent with another version of it, by a flush, or by somebody else.
    if (error instanceof RequestError && error.status === 404 && error.missingReplicas.length === 0)
      return false;
    throw error;
  }
}

/** All letters must have the same receiver. */
export function ResendButton({
  label,
  letters,
}: {
  readonly label: string;
  readonly letters: readonly DeadLetterSummary[];
}): ReactElement | null {
  const what = `${counted(letters.length, 'notification')} to ${letters[0]?.receiver}`;
  const action = useAction('Cannot resend', async () => {
    toast(`Resending ${what}; keep this tab open`);
    const delivered = await resendAll(
      letters.map(({ id }) => id),
      resend,
    );
    const rest = letters.length - delivered;
    const obsolete = rest === 0 ? '' : `; ${rest} no longer had to be sent`;
    toast(`Delivered ${counted(delivered, 'notification')} to ${letters[0]?.receiver}${obsolete}`);
  });
  if (!useMe().may('respond')) return null;
  return (
    <ConfirmButton
      label={label}
      question={`Resend ${what}?`}
      isBusy={action.isPending}
      onConfirm={action.mutate}
    >
      Alerts that still fire are sent once, as they are now. Alerts that have ended are sent as resolved, in a
      message that says it is resent and opens no incident.
    </ConfirmButton>
  );
}

export function TestButton({
  label,
  of: { index, integration, receiver },
}: {
  readonly label: string;
  readonly of: Pick<DeadLetterSummary, 'receiver' | 'integration' | 'index'>;
}): ReactElement | null {
  const test = useAction(`The test of ${receiver} failed`, async () => {
    const { receivers } = await call(testReceivers, { body: { receiver, integration, index } });
    const outcome = receivers[0]?.integrations[0];
    if (outcome?.status !== 'delivered') throw new Error(outcome?.error);
    toast(
      outcome.error === ''
        ? `${receiver} accepted the test message`
        : `The test message was sent to ${receiver}, but ${outcome.error}`,
    );
  });
  if (!useMe().mayAll('edit')) return null;
  return (
    <ConfirmButton
      label={label}
      question={`Send a test message to ${receiver}?`}
      isBusy={test.isPending}
      onConfirm={test.mutate}
    >
      It says that it is a test, but it notifies people like any other message.
    </ConfirmButton>
  );
}
