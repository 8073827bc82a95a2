/** What people can do about a failing receiver, in Delivery and in a story. */
import type { DeadLetterSummary, TestedReceiver } from '@tocsin/alertmanager-http';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { ConfirmButton } from '../shared/dialog.tsx';
import { useAction, useAnswer } from '../shared/queries.ts';
import { write } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { counted } from '../shared/words.ts';
import { resendAll } from './resend.ts';

/** Leaves out letters that the alertmanager still retries, because resending them would notify people twice. */
export function useDeadLetters(): {
  readonly letters: readonly DeadLetterSummary[];
  readonly error: Error | null;
} {
  const { data = [], error } = useAnswer<readonly DeadLetterSummary[]>('deadletters?replicas=all', {
    meta: { isCostly: true },
  });
  return { letters: data.filter(({ state }) => state !== 'waiting'), error };
}

async function resend(id: string): Promise<void> {
  const { error, status } = await write<Pick<TestedReceiver['integrations'][number], 'error' | 'status'>>(
    'POST',
    'deadletters/replay?replicas=all',
    { id },
  );
  if (status !== 'delivered') throw new Error(error);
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
    await resendAll(
      letters.map(({ id }) => id),
      resend,
    );
    toast(`Delivered ${what}`);
  });
  if (!useMe().may('respond')) return null;
  return (
    <ConfirmButton
      label={label}
      question={`Resend ${what}?`}
      isBusy={action.isPending}
      onConfirm={action.mutate}
    >
      Each message says that it is a replay. Alerts that still fire are also notified again as usual. If a
      message opens an incident for alerts that have ended, you have to close it yourself.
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
    const { receivers } = await write<{ receivers: readonly TestedReceiver[] }>('POST', 'receivers/test', {
      receiver,
      integration,
      index,
    });
    const outcome = receivers[0]?.integrations[0];
    if (outcome?.status !== 'delivered') throw new Error(outcome?.error);
    toast(`${receiver} accepted the test message`);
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
