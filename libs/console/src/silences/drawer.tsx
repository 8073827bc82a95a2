/** The Silence drawer: it creates or edits a silence, and shows what that would hide. */
import { getExplanation, getRecurringSilences, getSilencePage, type ShownSilence } from '@tocsin/api';
import { Fragment, useEffect, useRef, type ReactElement } from 'react';
import { Button, TextButton, TextLink } from '../shared/controls.tsx';
import { Blank, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { alertsAddress, matchersOf, matchersOfLabels } from '../shared/view.ts';
import { deleteRecurring, expireSilences } from './changes.ts';
import { BLANK, draftOfRecurring, draftOfSilence, listsOf } from './draft.ts';
import { focusEmptyField } from './focus.ts';
import { SilenceForm } from './form.tsx';
import { closeDrawer, editRecurring } from './open.ts';
import './silences.css';

export function Drawer(): ReactElement {
  const [parameters] = useParameters();
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    dialog.current?.showModal();
    focusEmptyField();
  }, []);
  // The browser returns the focus to where it was only if the dialog is closed before it is removed.
  const close = (): void => dialog.current?.close();
  const [id, recurringId] = [parameters.get('edit-silence'), parameters.get('edit-recurring')];
  const alert = parameters.get('silence-alert');
  const comment = parameters.get('silence-comment') ?? '';
  const lists = parameters.has('silence') ? parameters.getAll('silence').map(matchersOf) : BLANK.lists;
  return (
    <dialog ref={dialog} className="silence-drawer" aria-labelledby="silence-title" onClose={closeDrawer}>
      <header>
        <h2 id="silence-title">{recurringId === null ? 'Silence' : 'Recurring silence'}</h2>
        <Button onClick={close}>
          Close<kbd aria-hidden="true">Esc</kbd>
        </Button>
      </header>
      {id !== null ? (
        <EditSilence id={id} close={close} />
      ) : recurringId !== null ? (
        <EditRecurring id={recurringId} close={close} />
      ) : alert !== null ? (
        <SilenceAlert id={alert} comment={comment} close={close} />
      ) : (
        <SilenceForm first={{ ...BLANK, lists, comment }} close={close} />
      )}
    </dialog>
  );
}

interface EditProps {
  readonly id: string;
  readonly close: () => void;
}

function SilenceAlert({ id, comment, close }: EditProps & { readonly comment: string }): ReactElement {
  const { data, error } = useEndpoint(getExplanation, { fingerprint: id }, { refetchInterval: false });
  if (data === undefined) return <Pending what="the alert" error={error} />;
  const lists = [matchersOfLabels(data.alert.labels)];
  return <SilenceForm first={{ ...BLANK, lists, comment }} close={close} />;
}

function EditSilence({ id, close }: EditProps): ReactElement {
  // The form must not start from an answer that was kept from an earlier visit.
  const { data, error } = useEndpoint(getSilencePage, { id }, { gcTime: 0 });
  if (data === undefined) return <Pending what="the silence" error={error} />;
  const [silence] = data.silences;
  if (silence === undefined)
    return <Blank title="This silence is unknown">Silences are deleted some days after they end.</Blank>;
  const { recurringID, createdBy, endsAt, notApplied } = silence;
  const isEnded = silence.status.state === 'expired';
  const removal = {
    label: recurringID === undefined ? 'Expire now' : 'Skip this one',
    run: () => expireSilences([silence]),
  };
  return (
    <SilenceForm
      key={silence.status.state}
      first={draftOfSilence(silence)}
      close={close}
      removal={isEnded ? undefined : removal}
    >
      <p className={isEnded || notApplied !== undefined ? 'notice' : 'dim'}>
        Created by <b>{createdBy || 'an unknown author'}</b>.{' '}
        {notApplied !== undefined && `It has no effect: ${notApplied}. `}
        {isEnded && (
          <>
            It ended at <Time at={endsAt} now={new Date().toISOString()} />. You can create it again.
          </>
        )}
        {!isEnded &&
          listsOf(silence).map((filters, index, all) => (
            <Fragment key={index}>
              <TextLink href={alertsAddress({ filters })}>
                {all.length === 1 ? 'Show its alerts' : `Alerts with ${filters.join(' ')}`}
              </TextLink>
              .{' '}
            </Fragment>
          ))}
        {!isEnded && recurringID !== undefined && (
          <TextButton onClick={() => editRecurring(recurringID)}>Edit all its occurrences</TextButton>
        )}
      </p>
      <Details silence={silence} />
    </SilenceForm>
  );
}

function Details({ silence }: { readonly silence: ShownSilence }): ReactElement {
  const { annotations = {}, id, startsAt, status, updatedAt } = silence;
  const now = new Date().toISOString();
  return (
    <details className="dim">
      <summary>Details</summary>
      <p>
        {status.state === 'pending' ? 'Starts' : 'Started'} <Time at={startsAt} now={now} />, last changed{' '}
        <Time at={updatedAt} now={now} />.
      </p>
      {[['ID', id], ...Object.entries(annotations)].map(([name, value], index) => (
        <p key={index}>
          {name}: <span className="mono">{value}</span>
        </p>
      ))}
    </details>
  );
}

function EditRecurring({ id, close }: EditProps): ReactElement {
  const { data, error } = useEndpoint(getRecurringSilences, {});
  if (data === undefined) return <Pending what="the recurring silence" error={error} />;
  const recurring = data.find((each) => each.id === id);
  if (recurring === undefined) return <Blank title="This recurring silence was changed or deleted" />;
  return (
    <SilenceForm
      first={draftOfRecurring(recurring)}
      close={close}
      removal={{ label: 'Delete', run: () => deleteRecurring(recurring) }}
    />
  );
}
