/** Changes silences, says so in a toast, and offers to undo it. */
import {
  deleteRecurringSilence,
  postRecurringSilence,
  postSilenceExpiry,
  postSilenceExtension,
  postSilences,
  type ShownRecurringSilence,
  type ShownSilence,
} from '@tocsin/api';
import { client } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { counted } from '../shared/words.ts';
import { draftOfRecurring, draftOfSilence, requestOf, type Draft } from './draft.ts';
import { periodText, scheduleText } from './words.ts';

async function send(draft: Draft): Promise<readonly string[]> {
  const request = requestOf(draft);
  if (request.isRecurring) return [(await call(postRecurringSilence, request)).id];
  return (await call(postSilences, request)).silenceIDs;
}

const expire = (ids: readonly string[]): Promise<unknown> => call(postSilenceExpiry, { body: { ids } });

function done(text: string, undo: () => Promise<unknown>): void {
  void client.invalidateQueries();
  const run = async (): Promise<void> => {
    await undo().finally(() => void client.invalidateQueries());
    toast('Undone');
  };
  toast(text, { label: 'Undo', run });
}

export async function saveDraft(draft: Draft, before: Draft): Promise<void> {
  const ids = await send(draft);
  const { period } = draft;
  if (draft.id !== undefined) done('Silence changed', () => send({ ...before, id: ids[0] }));
  else if (period.kind === 'recurring')
    done(`Recurring silence created: ${scheduleText(period.schedule)}`, () =>
      call(deleteRecurringSilence, { id: ids[0] ?? '' }),
    );
  else done(`Silenced ${periodText(draft, Date.now())}`, () => expire(ids));
}

/** An expired silence never comes back, so Undo creates equal ones. */
export async function expireSilences(silences: readonly ShownSilence[]): Promise<void> {
  await expire(silences.map(({ id }) => id));
  done(`${counted(silences.length, 'silence')} expired`, () =>
    Promise.all(silences.map((silence) => send({ ...draftOfSilence(silence), id: undefined }))),
  );
}

export async function extendSilences(silences: readonly ShownSilence[], by: string): Promise<void> {
  const { silenceIDs } = await call(postSilenceExtension, {
    body: { ids: silences.map(({ id }) => id), by },
  });
  const others = silences.length - silenceIDs.length;
  toast(
    `${counted(silenceIDs.length, 'silence')} extended by ${by}${others > 0 ? `; ${others} until resolved left unchanged` : ''}`,
  );
}

export async function deleteRecurring(recurring: ShownRecurringSilence): Promise<void> {
  await call(deleteRecurringSilence, { id: recurring.id });
  done('Recurring silence deleted', () => send({ ...draftOfRecurring(recurring), id: undefined }));
}
