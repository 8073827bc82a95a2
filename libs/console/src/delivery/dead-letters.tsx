import { deleteDeadLetter, type DeadLetterSummary } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button, Table } from '../shared/controls.tsx';
import { ConfirmButton } from '../shared/dialog.tsx';
import { shortError } from '../shared/problem.ts';
import { useAction } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { counted } from '../shared/words.ts';
import { GroupName } from './group-name.tsx';
import { ResendButton } from './receiver-actions.tsx';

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
        <Table>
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
                  {shortError(letter.error, letter.statusCode)}
                </td>
                <td>
                  <div className="row-buttons">
                    <ResendButton label="Resend" letters={[letter]} />
                    <DeleteButton letter={letter} />
                  </div>
                </td>
              </tr>
            ))}
        </Table>
        {letters.length > shown && (
          <Button className="more" onClick={() => setShown(shown + ROWS_AT_ONCE)}>
            {letters.length - shown} more
          </Button>
        )}
      </div>
    </section>
  );
}

function DeleteButton({
  letter: { id, receiver },
}: {
  readonly letter: DeadLetterSummary;
}): ReactElement | null {
  const action = useAction('Cannot delete the notification', () =>
    call(deleteDeadLetter, { id, replicas: 'all' }),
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
