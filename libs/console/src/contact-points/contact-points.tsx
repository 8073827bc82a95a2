/** Where notifications can go. A receiver has integrations; those that the API can edit are contact points. */
import { getIntegrations, type ShownReceiver, type ShownRouting } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useMe } from '../access/use-me.ts';
import { TestButton } from '../delivery/receiver-actions.tsx';
import { copyText } from '../shared/clipboard.ts';
import { Button, TextInput, TextLink } from '../shared/controls.tsx';
import { Blank, PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { useRouting } from '../shared/saving.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { counted, formatCount } from '../shared/words.ts';
import { PointForm } from './form.tsx';
import './contact-points.css';

const ROWS_MAX = 60;

export function ContactPoints(): ReactElement {
  const [parameters] = useParameters();
  const { data: routing, error } = useRouting();
  const mayEdit = useMe().mayAll('edit');
  const uid = parameters.get('edit');
  const isEditing = mayEdit && (uid !== null || parameters.has('new'));
  const title = !isEditing ? 'Contact points' : uid === null ? 'New contact point' : 'Edit contact point';
  return (
    <div className="page">
      <PageHead
        title={title}
        summary={!isEditing && routing && counted(routing.receivers.length, 'receiver')}
      >
        {mayEdit && !isEditing && (
          <Link className="button main" href="/contact-points?new=true">
            New contact point
          </Link>
        )}
      </PageHead>
      {routing === undefined ? (
        <Pending what="the contact points" error={error} />
      ) : (
        <>
          <UpdateErrors of={{ 'the contact points': error }} />
          {mayEdit && routing.refusal !== null && (
            <p className="notice">
              <b>Contact points cannot be saved here:</b> {routing.refusal}. You can fill in the form and copy
              it as YAML.
            </p>
          )}
          {!routing.isRunning && (
            <p className="notice">
              This replica has not loaded the last change. If that lasts, its log says why.
            </p>
          )}
          {isEditing ? (
            <Editor key={uid} uid={uid} routing={routing} />
          ) : (
            <List routing={routing} mayEdit={mayEdit} />
          )}
        </>
      )}
    </div>
  );
}

function Editor({
  routing,
  uid,
}: {
  readonly uid: string | null;
  readonly routing: ShownRouting;
}): ReactElement {
  const [, navigate] = useLocation();
  const { data, error } = useEndpoint(getIntegrations, {}, { staleTime: 'static', refetchInterval: false });
  // The form stays open if somebody deletes the contact point.
  const [first] = useState(routing.contactPoints.find((each) => each.uid === uid));
  if (uid !== null && first === undefined)
    return <Blank title="This contact point does not exist">It may have been deleted.</Blank>;
  if (data === undefined) return <Pending what="the integrations" error={error} />;
  const types = data
    .filter(({ type }) => type.startsWith('grafana/'))
    .toSorted((a, b) => a.title.localeCompare(b.title));
  return (
    <PointForm routing={routing} types={types} first={first} close={() => navigate('/contact-points')} />
  );
}

function List({
  mayEdit,
  routing,
}: {
  readonly routing: ShownRouting;
  readonly mayEdit: boolean;
}): ReactElement {
  const [parameters, change] = useParameters();
  const search = parameters.get('search') ?? '';
  const { contactPoints, file, receivers } = routing;
  const running = new Set(receivers.flatMap(({ integrations }) => integrations.map(({ uid }) => uid)));
  const rows = [
    ...receivers.flatMap((receiver): readonly Row[] =>
      receiver.integrations.length === 0
        ? [{ name: receiver.name, receiver }]
        : receiver.integrations.map((of) => ({ name: receiver.name, receiver, of, uid: of.uid })),
    ),
    // These are saved, but this replica has not loaded them.
    ...contactPoints.filter(({ uid }) => !running.has(uid)).map(({ name, uid }): Row => ({ name, uid })),
  ]
    .filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase()))
    .toSorted((a, b) => a.name.localeCompare(b.name));
  return (
    <div className="list">
      <div className="toolbar">
        <TextInput
          type="search"
          aria-label="Find a contact point"
          placeholder="Name"
          value={search}
          onText={(text) => change({ search: text })}
        />
        {rows.length > ROWS_MAX && (
          <span className="dim">
            The first {ROWS_MAX} of {formatCount(rows.length)}; search for the others.
          </span>
        )}
      </div>
      {rows.length === 0 ? (
        <Blank title="No contact point matches" />
      ) : (
        <table className="table stacked points">
          <thead>
            <tr>
              <th>Name</th>
              <th>Integration</th>
              <th>Routes</th>
              <th className="fill">Defined in</th>
              <td />
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, ROWS_MAX).map((row) => (
              <PointRow
                key={`${row.name} ${row.uid} ${row.of?.integration} ${row.of?.index}`}
                row={row}
                file={file}
                mayEdit={mayEdit}
              />
            ))}
          </tbody>
        </table>
      )}
    </div>
  );
}

interface Row {
  readonly name: string;
  readonly receiver?: ShownReceiver;
  readonly of?: ShownReceiver['integrations'][number];
  readonly uid?: string | undefined;
}

function PointRow({
  file,
  mayEdit,
  row: { name, of, receiver, uid },
}: {
  readonly row: Row;
  readonly file: string | null;
  readonly mayEdit: boolean;
}): ReactElement {
  const owner =
    file === null ? 'the uploaded configuration; change it with mimirtool' : `${file}; change it there`;
  return (
    <tr>
      <th scope="row" title={name}>
        {name}
      </th>
      <td>{of?.integration ?? (receiver ? 'none' : <span className="bad">✕ not loaded</span>)}</td>
      <td>
        {receiver?.isUsed ? (
          <span className="dim">in use</span>
        ) : (
          <TextLink href="/lab">No route uses it</TextLink>
        )}
      </td>
      <td className="fill dim" title={uid === undefined ? owner : undefined}>
        {uid === undefined ? owner : 'the console or the API'}
      </td>
      <td>
        <div className="row-buttons">
          {of && <TestButton label="Send a test" of={{ receiver: name, ...of }} />}
          {uid === undefined ? (
            <Button onClick={() => void copyText(receiver?.yaml ?? '')}>Copy as YAML</Button>
          ) : (
            mayEdit && (
              <Link className="button" href={`/contact-points?edit=${encodeURIComponent(uid)}`}>
                Edit
              </Link>
            )
          )}
        </div>
      </td>
    </tr>
  );
}
