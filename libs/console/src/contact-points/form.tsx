/** Creates, changes, tests and deletes one contact point. */
import { useMutation } from '@tanstack/react-query';
import { testReceivers, type ShownContactPoint, type ShownRouting } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { copyText } from '../shared/clipboard.ts';
import { Button, ErrorNotice, Field, Form, Select, TextField } from '../shared/controls.tsx';
import { ConfirmButton } from '../shared/dialog.tsx';
import { basedOn, changeRouting, isRefusal, savedWords, saveFailure, showRouting } from '../shared/saving.ts';
import { call, save } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { changed, differences, hasMasks, MASK, receiverOf, shows, valueAt, yamlOf } from './draft.ts';
import type { Changes, Integration, Path, Point, Setting } from './draft.ts';
import { Doc, SettingField } from './setting-field.tsx';

const API = '/api/v1/provisioning/contact-points';

/** The browser chooses it, so that saving again after a lost answer cannot create a second contact point. */
const newUid = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, '0')).join(
    '',
  );

interface Props {
  readonly routing: ShownRouting;
  /** The types of contact points. */
  readonly types: readonly Integration[];
  /** Undefined for a new contact point. */
  readonly first: ShownContactPoint | undefined;
  readonly close: () => void;
}

export function PointForm({ close, first, routing, types }: Props): ReactElement {
  const [base, setBase] = useState(first);
  const [start, setStart] = useState<Point>(
    () => first ?? { uid: newUid(), name: '', type: 'webhook', disableResolveMessage: false, settings: {} },
  );
  const [changes, setChanges] = useState<Changes>([]);
  const point = changed(start, changes);
  const { uid } = point;
  const latest = routing.contactPoints.find((each) => each.uid === uid);
  const integration = types.find(({ type }) => type === `grafana/${point.type.trim().toLowerCase()}`);
  const write = useMutation({
    async mutationFn(sent: Point | undefined) {
      // Without this header, the contact point would count as written by Terraform.
      const headers = {
        ...basedOn(base),
        ...((base?.provenance ?? (base ? 'api' : '')) === '' && { 'X-Disable-Provenance': 'true' }),
      };
      const { behind, routing: read } = await changeRouting(
        () =>
          base === undefined
            ? save('POST', API, sent, headers)
            : save(sent ? 'PUT' : 'DELETE', `${API}/${uid}`, sent, headers),
        ({ contactPoints }) => {
          const found = contactPoints.find((each) => each.uid === uid);
          return sent === undefined ? found === undefined : found !== undefined && shows(found, sent);
        },
      );
      close();
      showRouting(read);
      toast(savedWords(`${(sent ?? start).name} is ${sent ? 'saved and loaded' : 'deleted'}`, behind));
    },
  });
  const isDirty = base === undefined || differences(base, point).length > 0;
  const test = useTest(routing, point, isDirty);
  const change = (path: Path, value: unknown): void => {
    setChanges((before) => [...before.filter(([each]) => each.join() !== path.join()), [path, value]]);
    write.reset();
    test.reset();
  };
  const hasConflict = latest?.version !== base?.version && !write.isPending && !write.isSuccess;
  const canSave = useMe().mayAll('edit') && routing.refusal === null;
  const isMain = ({ isRequired, name }: Setting): boolean =>
    isRequired ||
    name === 'url' ||
    valueAt(integration?.example, [name]) !== undefined ||
    valueAt(base?.settings, [name]) !== undefined;
  const fieldsOf = (settings: readonly Setting[] = []): readonly ReactElement[] =>
    settings.map((setting) => (
      <SettingField
        key={`${point.type} ${base?.version} ${setting.name}`}
        setting={setting}
        path={['settings', setting.name]}
        point={point}
        saved={base}
        change={change}
      />
    ));
  const name = point.name.trim();
  const isJoining = name !== base?.name && routing.receivers.some((each) => each.name === name);
  return (
    <Form
      className="card point-fields point-form"
      aria-label="Contact point"
      onSubmit={() => {
        if (canSave && !hasConflict) write.mutate({ ...point, name });
      }}
    >
      {base !== undefined && base.provenance !== '' && (
        <p className="notice">
          A tool such as Terraform wrote this contact point. Its next run may undo your change.
        </p>
      )}
      <TextField label="Name" required value={point.name} onText={(typed) => change(['name'], typed)} />
      {base !== undefined && name !== base.name && (
        <p className="warn-text">
          Rules that name {base.name} in their own notification settings are not changed.
        </p>
      )}
      {isJoining && (
        <p className="warn-text">
          The receiver {name} exists. This contact point would get all its notifications, too.
        </p>
      )}
      <div className="field">
        <Field label="Integration">
          <Select
            disabled={base !== undefined}
            value={integration?.type}
            onText={(typed) => {
              setChanges(changes.filter(([[field]]) => field !== 'settings'));
              change(['type'], typed.replace('grafana/', ''));
            }}
          >
            {types.map(({ title, type }) => (
              <option key={type} value={type}>
                {title}
              </option>
            ))}
          </Select>
        </Field>
        <Doc text={integration?.doc ?? `The type ${point.type} is unknown.`} />
      </div>
      {fieldsOf(integration?.settings.filter(isMain))}
      <label className="toolbar">
        <input
          type="checkbox"
          checked={!point.disableResolveMessage}
          onChange={({ target }) => change(['disableResolveMessage'], !target.checked)}
        />
        Also notify when alerts are resolved
      </label>
      <details>
        <summary>More settings</summary>
        <div className="point-fields">{fieldsOf(integration?.settings.filter((each) => !isMain(each)))}</div>
      </details>
      {hasConflict && (
        <Conflict
          base={base}
          mine={point}
          theirs={latest}
          accept={() => {
            setBase(latest);
            // The secrets of a deleted contact point are gone.
            setStart(
              latest ??
                (JSON.parse(
                  JSON.stringify(start, (_, value: unknown) => (value === MASK ? undefined : value)),
                ) as Point),
            );
            write.reset();
          }}
        />
      )}
      {write.error !== null && !(hasConflict && isRefusal(write.error)) && (
        <ErrorNotice>{saveFailure(write.error)}</ErrorNotice>
      )}
      <div aria-live="polite">
        {test.isPending && <p className="notice">Sending the test…</p>}
        {test.data && <p className={test.data.look}>{test.data.text}</p>}
        {test.error && <p className="notice bad">Cannot send the test: {test.error.message}</p>}
      </div>
      <div className="toolbar">
        {canSave && (
          <button className="button main" disabled={write.isPending || hasConflict || !isDirty}>
            Save
          </button>
        )}
        <ConfirmButton
          label="Send a test"
          question={`Send a test message to ${name || 'this contact point'}?`}
          isBusy={test.isPending || !test.isPossible}
          onConfirm={test.mutate}
        >
          It says that it is a test, but it notifies people like any other message.
        </ConfirmButton>
        <Button onClick={() => void copyText(yamlOf(point))}>Copy as YAML</Button>
        {canSave && base !== undefined && (
          <ConfirmButton
            label="Delete"
            question={`Delete ${base.name}?`}
            isBusy={write.isPending || hasConflict}
            onConfirm={() => write.mutate(undefined)}
          >
            It gets no more notifications, and its secrets are gone. The last contact point of a receiver that
            a route uses cannot be deleted.
          </ConfirmButton>
        )}
        <Button onClick={close}>Cancel</Button>
      </div>
      {!test.isPossible && <small className="dim">A test needs saved settings.</small>}
    </Form>
  );
}

/** A test of unsaved settings has neither the saved secrets nor the mail server of the configuration. */
function useTest({ receivers }: ShownRouting, point: Point, isDirty: boolean) {
  const name = point.name.trim() || 'The contact point';
  const saved = receivers
    .find((each) => each.name === name)
    ?.integrations.find(({ uid }) => uid === point.uid);
  const body = isDirty
    ? !hasMasks(point) && point.type !== 'email' && { receivers: [receiverOf({ ...point, name })] }
    : saved !== undefined && { receiver: name, integration: saved.integration, index: saved.index };
  const test = useMutation({
    async mutationFn() {
      const outcome = (await call(testReceivers, { body: body || {} })).receivers[0]?.integrations[0];
      if (outcome?.status !== 'delivered')
        return { look: 'notice bad', text: `The test failed: ${outcome?.error}` };
      const isClean = outcome.error === '' && outcome.isUnconfirmed !== true;
      const text = isClean
        ? `✓ ${name} accepted the test message.`
        : `The test was sent, but ${outcome.error || 'it was not confirmed'}.`;
      return { look: isClean ? 'good-text' : 'notice', text };
    },
  });
  return { ...test, isPossible: body !== false };
}

function Conflict({
  accept,
  base,
  mine,
  theirs,
}: {
  readonly base: Point | undefined;
  readonly mine: Point;
  readonly theirs: Point | undefined;
  readonly accept: () => void;
}): ReactElement {
  const rows = theirs === undefined ? [] : differences(base ?? mine, theirs);
  const own = new Map(
    base === undefined ? [] : differences(base, mine).map(([name, , value]) => [name, value]),
  );
  return (
    <div className="notice point-fields" role="alert">
      <p>
        <b>This contact point was {theirs === undefined ? 'deleted' : 'saved'} while you were editing it.</b>{' '}
        Your changes are still in the form.
      </p>
      {rows.map(([name, , value]) => (
        <p key={name}>
          <code>{name}</code> is now {value === '' ? 'not set' : value === MASK ? 'a secret' : <q>{value}</q>}
          .
          {own.has(name) && own.get(name) !== value && (
            <b> You have changed it, too, and your value would replace it.</b>
          )}
        </p>
      ))}
      {theirs !== undefined && (
        <p className="dim">
          Secrets cannot be compared. Those that you have not replaced stay as they are saved now.
        </p>
      )}
      <p>
        <Button onClick={accept}>
          {theirs === undefined ? 'Continue as a new contact point' : 'Apply my changes to the new version'}
        </Button>
      </p>
    </div>
  );
}
