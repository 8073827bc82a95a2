import { useMutation } from '@tanstack/react-query';
import { getAcks } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button, Form, TextField } from '../shared/controls.tsx';
import { Dialog } from '../shared/dialog.tsx';
import { rememberedName, rememberName } from '../shared/own-name.ts';
import { client, useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { counted, formatAge } from '../shared/words.ts';
import { acknowledge, editAck, FOREIGN_NOTE, useEditedAck, withdraw } from './take.ts';
import type { AckTarget } from './target.ts';

const DURATIONS = ['30m', '1h', '4h', '24h'];
const close = (): void => editAck(undefined);

/** Changing the note must not turn a short acknowledgement into one for the whole day. */
const durationOf = (ack: AckTarget['ack']): string =>
  ack === null ? '24h' : formatAge(Date.parse(ack.until) - Date.parse(ack.createdAt)).replace(' ', '');

/** Asks for the name, and lets people write a note, take over, or give a problem back. */
export function AckDialog(): ReactElement | null {
  const target = useEditedAck();
  if (target === undefined) return null;
  return (
    <Dialog label={target.name} onClose={close}>
      <h2>{target.name}</h2>
      <AckForm target={target} />
    </Dialog>
  );
}

function AckForm({ target }: { readonly target: AckTarget }): ReactElement {
  const { ack } = target;
  const signedIn = useMe().name;
  const [createdBy, setCreatedBy] = useState(() => signedIn || rememberedName());
  const [note, setNote] = useState(ack?.note ?? '');
  const [duration, setDuration] = useState(() => durationOf(ack));
  const { data: list } = useEndpoint(getAcks, {});
  const { error, isPending, mutate } = useMutation({
    mutationFn: (change: () => Promise<void>) => change(),
    onSuccess: close,
    onSettled: () => void client.invalidateQueries(),
  });
  return (
    <Form
      className="ack-form"
      onSubmit={() => {
        if (signedIn === '') rememberName(createdBy.trim());
        mutate(() => acknowledge(target, { createdBy, note, duration }));
      }}
    >
      {ack !== null && <TakenWords ack={ack} />}
      {signedIn === '' && (
        <TextField
          label="Your name"
          required
          maxLength={200}
          autoComplete="name"
          value={createdBy}
          onText={setCreatedBy}
        />
      )}
      <TextField label="Note (optional)" maxLength={1_000} value={note} onText={setNote} />
      <DurationField duration={duration} choose={setDuration} />
      <p className="dim">
        Tocsin stops its repeats and escalation. New and resolved alerts are still sent.{' '}
        {Boolean(list?.foreignMembers.length) && <b>{FOREIGN_NOTE}</b>}
      </p>
      {error !== null && (
        <p className="bad" role="alert">
          Cannot save: {error.message}
        </p>
      )}
      <p className="actions">
        <button className="button main" disabled={isPending}>
          {ack === null || ack.uncovered ? 'I take it' : ack.createdBy === createdBy ? 'Save' : 'Take over'}
        </button>
        {ack !== null && (
          <Button disabled={isPending} onClick={() => mutate(() => withdraw([ack]))}>
            Give it back
          </Button>
        )}
        <Button onClick={close}>Cancel</Button>
      </p>
    </Form>
  );
}

const DurationField = ({
  choose,
  duration,
}: {
  readonly duration: string;
  readonly choose: (duration: string) => void;
}): ReactElement => (
  <div className="field" role="group" aria-label="Duration">
    <span>Until it ends, at most</span>
    <p className="actions">
      {[...new Set([...DURATIONS, duration])].map((each) => (
        <Button key={each} aria-pressed={each === duration} onClick={() => choose(each)}>
          {each}
        </Button>
      ))}
    </p>
  </div>
);

function TakenWords({ ack }: { readonly ack: NonNullable<AckTarget['ack']> }): ReactElement {
  const [now] = useState(() => new Date().toISOString());
  return (
    <p>
      <b>{ack.createdBy}</b> took it at <Time at={ack.createdAt} now={now} />
      {ack.isByLink && ' with the link in a message'}, until <Time at={ack.until} now={now} />.
      {ack.uncovered ? ` Nobody has taken ${counted(ack.uncovered, 'further alert')}.` : ''}
    </p>
  );
}
