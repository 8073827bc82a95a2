import type { DeadLetterSummary, TestedReceiver } from '@tocsin/alertmanager-http';
import { useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { ConfirmButton } from '../shared/dialog.tsx';
import { shortError } from '../shared/problem.ts';
import { useAction } from '../shared/queries.ts';
import { write } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { toast } from '../shared/toast.tsx';
import { counted } from '../shared/words.ts';
import { GroupName } from './group-name.tsx';
import { resendAll } from './resend.ts';

const FIRST_ROWS = 3;
const ROWS_AT_ONCE = 25;

/** The notifications that were given up, newest first. */
export function DeadLetters({
  letters,
  now,
}: {
  readonly letters: readonly DeadLetterSummary[];
  readonly now: string;
}): ReactElement {
  const [shown, setShown] = useState(FIRST_ROWS);
  return (
    <section className="delivery-letters">
      <h2>
        Not delivered <span>{counted(letters.length, 'notification')}, kept for 7 days</span>
      </h2>
      <div className="list">
        <table className="table stacked">
          <tbody>
            {letters
              .slice(-shown)
              .toReversed()
              .map((letter) => (
                <tr key={letter.id}>
                  <td className="dim">
                    <Time at={letter.since} now={now} withSeconds />
                  </td>
                  <td>{letter.receiver}</td>
                  <td className="fill">
                    <GroupName labels={letter.groupLabels} />
                  </td>
                  <td className="dim" title={letter.error}>
                    {counted(letter.alerts, 'alert')} · {letter.state === 'ended' && 'ended meanwhile · '}
                    {shortError(letter.error)}
                  </td>
                  <td>
                    <div className="delivery-buttons">
                      <ResendButton label="Resend" letters={[letter]} />
                      <DeleteButton letter={letter} />
                    </div>
                  </td>
                </tr>
              ))}
          </tbody>
        </table>
        {letters.length > shown && (
          <button type="button" className="more" onClick={() => setShown(shown + ROWS_AT_ONCE)}>
            {letters.length - shown} more
          </button>
        )}
      </div>
    </section>
  );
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
      Each message says that it is a replay and may be out of date. If it opens an incident for alerts that
      have ended, you have to close that yourself.
    </ConfirmButton>
  );
}

function DeleteButton({
  letter: { id, receiver },
}: {
  readonly letter: DeadLetterSummary;
}): ReactElement | null {
  const action = useAction('Cannot delete the notification', () =>
    write('DELETE', `deadletters?id=${id}&replicas=all`),
  );
  if (!useMe().may('respond')) return null;
  return (
    <ConfirmButton
      label="Delete"
      question={`Delete this notification to ${receiver}?`}
      isBusy={action.isPending}
      onConfirm={action.mutate}
    >
      You cannot resend it afterwards. While its alerts fire, the alertmanager still tries to notify the
      receiver.
    </ConfirmButton>
  );
}
