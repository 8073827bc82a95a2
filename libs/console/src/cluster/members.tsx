import { deleteMissingMember, type ShownCluster, type MemberReport, type MissingMember } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button } from '../shared/controls.tsx';
import { useAction } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { formatAge, formatCount, formatDelay, iso } from '../shared/words.ts';

interface Props {
  readonly cluster: ShownCluster;
  readonly now: number;
}

export function Members({ cluster, now }: Props): ReactElement {
  const alone: MemberReport = {
    name: cluster.name || 'Alertmanager',
    address: '',
    isSelf: true,
    isTocsin: true,
    isAbsent: false,
  };
  const members = cluster.members.length === 0 ? [alone] : cluster.members;
  const first = members.find(({ isAbsent }) => !isAbsent);
  return (
    <section className="list" aria-label="Replicas">
      <table className="table stacked cluster-members">
        <thead>
          <tr>
            <th>Replica</th>
            <th>Sends</th>
            <th>Address</th>
            <th className="right" title={`Time until it has a change of ${cluster.name}`}>
              Lag
            </th>
            <th className="right" title={`Its clock minus that of ${cluster.name}`}>
              Clock
            </th>
            <th className="right">Alerts</th>
            <th>Configuration</th>
            <th>Version</th>
            <th className="right">Up</th>
          </tr>
        </thead>
        <tbody>
          {members.map((member, position) => (
            <Member key={position} {...{ cluster, member, now, position }} isFirst={member === first} />
          ))}
          {cluster.missingMembers?.map((member) => (
            <Missing key={member.name} member={member} now={now} />
          ))}
        </tbody>
      </table>
    </section>
  );
}

function turnOf({ isAbsent, waitMs }: MemberReport, isFirst: boolean): ReactElement {
  if (isAbsent) return <span className="warn-text">! unreachable</span>;
  if (isFirst) return <b>first</b>;
  return (
    <span className="dim">{waitMs === undefined ? 'as a fallback' : `after ${formatDelay(waitMs)}`}</span>
  );
}

function Member({
  cluster,
  isFirst,
  member,
  now,
  position,
}: Props & {
  readonly member: MemberReport;
  readonly position: number;
  readonly isFirst: boolean;
}): ReactElement {
  const details = cluster.replicas?.find(({ name }) => name === member.name);
  const hash = details?.configurationHash ?? member.configurationHash;
  const isDifferent = hash !== undefined && hash !== cluster.configurationHash;
  const delay = (ms: number | undefined): string =>
    ms === undefined || member.isAbsent ? '–' : formatDelay(ms);
  return (
    <tr>
      <th scope="row">
        <span className="cluster-position">{position}</span>
        {member.name}
      </th>
      <td data-label="sends">{turnOf(member, isFirst)}</td>
      <td className="fill dim">
        {member.address} {member.isSelf && <span className="tag">answers this page</span>}
      </td>
      <td className="right" data-label="lag">
        {delay(member.propagationMs)}
      </td>
      <td className="right" data-label="clock">
        {delay(member.clockSkewMs)}
      </td>
      <td className="right" data-label="alerts">
        {details === undefined ? '–' : formatCount(details.alerts)}
      </td>
      <td className={isDifferent ? 'warn-text' : undefined} data-label="configuration">
        <span className="mono">{hash?.slice(0, 6) ?? '–'}</span>
        {isDifferent && ' differs'}
      </td>
      <td data-label="version">
        {details?.version ?? (member.isTocsin ? 'unknown' : 'another Alertmanager')}
      </td>
      <td className="right" data-label="up">
        {details === undefined ? '–' : formatAge(now - details.startedAt)}
      </td>
    </tr>
  );
}

function Missing({
  member: { address, name, since },
  now,
}: {
  readonly member: MissingMember;
  readonly now: number;
}): ReactElement {
  const dismiss = useAction(`Cannot dismiss ${name}`, () => call(deleteMissingMember, { name }));
  const mayDismiss = useMe().mayAll('administer');
  return (
    <tr>
      <th scope="row">
        <span className="cluster-position">✕</span>
        {name}
      </th>
      <td className="warn-text">
        last seen <Time at={iso(since)} now={iso(now)} />
      </td>
      <td className="fill dim">{address}</td>
      <td colSpan={6} className="right">
        {mayDismiss && (
          <Button className="button small" disabled={dismiss.isPending} onClick={() => dismiss.mutate()}>
            Dismiss
          </Button>
        )}
      </td>
    </tr>
  );
}
