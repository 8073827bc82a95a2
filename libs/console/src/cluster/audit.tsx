/** This page shows who changed what, who was refused, and who signed in. */
import { getAudit, type Output } from '@tocsin/api';
import { AUDIT_RESULTS } from '@tocsin/kernel';
import { useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button, Select, Table, TextButton, TextInput, TextLink } from '../shared/controls.tsx';
import { Dialog } from '../shared/dialog.tsx';
import { Blank, PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { TimeField } from '../shared/time-field.tsx';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { useSettled } from '../shared/use-settled.ts';
import { ClusterTabs } from './tabs.tsx';

type AuditRecord = Output<typeof getAudit>['records'][number];

const ROWS = 50;
const FILTERS = { caller: 'Person or token', action: 'Action', object: 'Object' };

export function Audit(): ReactElement {
  const mayRead = useMe().mayAll('administer');
  return (
    <div className="page">
      <PageHead title="Audit trail" summary="Changes, refusals and sign-ins, newest first">
        <ClusterTabs />
      </PageHead>
      {mayRead ? <Records /> : <Blank title="Only admins can read the audit trail" />}
    </div>
  );
}

function Records(): ReactElement {
  const [view, change] = useParameters();
  const [shown, show] = useState<AuditRecord>();
  const settled = new URLSearchParams(useSettled(view.toString()));
  const given = (name: string): string | undefined => settled.get(name)?.trim() || undefined;
  const { data, error, isPlaceholderData } = useEndpoint(
    getAudit,
    {
      caller: given('caller'),
      action: given('action'),
      object: given('object'),
      result: AUDIT_RESULTS.find((each) => each === given('result')),
      to: given('to'),
      before: given('before'),
      limit: ROWS,
    },
    {
      placeholderData: (previous) => previous,
      // A refusal is itself recorded, so repeating it would fill the trail.
      refetchInterval: ({ state }) => state.error === null && 15_000,
      meta: { isCostly: true },
    },
  );
  const filter = (values: Readonly<Record<string, string>>): void => change({ ...values, before: '' });
  const now = new Date().toISOString();
  const hasTenants = data?.records.some(({ tenant }) => tenant !== '');
  return (
    <>
      <UpdateErrors of={{ 'the audit trail': data ? error : null }} />
      {data?.isComplete === false && (
        <p className="notice">
          <b>Records may be missing.</b> Without a reachable database, these are only the latest ones of one
          replica. The logs have all of them: search for <code>audit=true</code>.
        </p>
      )}
      <section className="list" aria-label="Records" aria-busy={isPlaceholderData}>
        <div className="toolbar cluster-audit-filters">
          {Object.entries(FILTERS).map(([name, label]) => (
            <TextInput
              key={name}
              type="search"
              aria-label={label}
              placeholder={label}
              value={view.get(name) ?? ''}
              onText={(typed) => filter({ [name]: typed })}
            />
          ))}
          <Select
            aria-label="Result"
            value={view.get('result') ?? ''}
            onText={(typed) => filter({ result: typed })}
          >
            <option value="">All results</option>
            {AUDIT_RESULTS.map((result) => (
              <option key={result}>{result}</option>
            ))}
          </Select>
          <label className="dim">
            until <TimeField value={view.get('to') ?? ''} onChange={(to) => filter({ to })} />
          </label>
          {view.has('before') && <Button onClick={() => filter({})}>Back to the newest</Button>}
        </div>
        {data === undefined ? (
          <Pending what="the audit trail" error={error} />
        ) : data.records.length === 0 ? (
          <Blank title="No record was found">Filters match whole values, such as silence.expire.</Blank>
        ) : (
          <Table
            className="table stacked cluster-audit"
            head={['When', 'Who', ...(hasTenants ? ['Tenant'] : []), 'Action', 'Object', 'Result']}
          >
            {data.records.map((record) => (
              <tr key={record.id}>
                <td>
                  <Time at={record.at} now={now} withSeconds />
                </td>
                <td>{callerOf(record)}</td>
                {hasTenants && <td>{record.tenant}</td>}
                <th scope="row">
                  <TextButton onClick={() => show(record)}>{record.action}</TextButton>
                </th>
                <td className="fill mono">{record.object}</td>
                <td className={/^(?:done|started)$/.test(record.result) ? 'dim' : 'warn-text'}>
                  {resultOf(record)}
                </td>
              </tr>
            ))}
          </Table>
        )}
        {data?.next && (
          <Button className="more" onClick={() => change({ before: data.next ?? '' })}>
            Older records
          </Button>
        )}
      </section>
      {shown && <Details record={shown} now={now} close={() => show(undefined)} />}
    </>
  );
}

const callerOf = ({ address, caller }: AuditRecord): string =>
  caller || `no login${address && `, from ${address}`}`;
const resultOf = ({ count = 1, result }: AuditRecord): string =>
  count > 1 ? `${result} ${count} times` : result;

interface DetailsProps {
  readonly record: AuditRecord;
  readonly now: string;
  readonly close: () => void;
}

function Details({ record, now, close }: DetailsProps): ReactElement {
  const { action, address, after, at, before, caller, method, object, reason, replica, traceId } = record;
  const facts = {
    When: <Time at={at} now={now} withSeconds />,
    Who: `${caller || 'no login'} (${method})`,
    From: address,
    Object:
      action.startsWith('silence.') && after !== undefined ? (
        <TextLink href={`/silences?edit-silence=${encodeURIComponent(object)}`}>{object}</TextLink>
      ) : (
        object
      ),
    Result: resultOf(record) + (reason === undefined ? '' : `: ${reason}`),
    Replica: replica,
    Trace: traceId,
  };
  return (
    <Dialog label={action} className="cluster-record" onClose={close}>
      <h2>{action}</h2>
      <dl>
        {Object.entries(facts).map(
          ([name, value]) =>
            value !== '' && (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ),
        )}
      </dl>
      <div className="cluster-cards">
        {Object.entries({ Before: before, After: after }).map(
          ([name, value]) =>
            value !== undefined && (
              <div key={name}>
                <b>{name}</b>
                <pre className="code">
                  {typeof value === 'string' ? value : JSON.stringify(value, null, 2)}
                </pre>
              </div>
            ),
        )}
      </div>
      <p className="actions">
        <Button onClick={close}>Close</Button>
      </p>
    </Dialog>
  );
}
