import type { NotificationPage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Table } from '../shared/controls.tsx';
import { Time } from '../shared/time.tsx';
import { counted, formatCount } from '../shared/words.ts';
import { GroupName } from './group-name.tsx';

/** A group key ends with the labels of its group. */
function labelsOf(groupKey: string): Readonly<Record<string, string>> {
  const pairs = groupKey.slice(groupKey.indexOf('}:{')).matchAll(/([^\s{,=]+)="((?:[^"\\]|\\.)*)"/g);
  return Object.fromEntries([...pairs].map(([, name = '', value = '']) => [name, value]));
}

export const OnlyLogged = ({
  leftOut,
  logged,
  now,
}: Required<Pick<NotificationPage, 'logged'>> & {
  readonly leftOut: number;
  readonly now: string;
}): ReactElement => (
  <section className="delivery-logged">
    <h2>
      Sent, details unknown <span>the sender is unreachable, or has not recorded them</span>
    </h2>
    <div className="list">
      <Table>
        {logged.map(({ at, firing, groupKey, receiver }, row) => (
          <tr key={row}>
            <td className="dim">
              <Time at={at} now={now} withSeconds />
            </td>
            <td>{receiver}</td>
            <td className="fill">
              <GroupName labels={labelsOf(groupKey)} />
            </td>
            <td className="right">{formatCount(firing)} firing</td>
            <td className="good-text">✓ sent</td>
          </tr>
        ))}
      </Table>
      {leftOut > 0 && (
        <p className="message dim">
          {counted(leftOut, 'older notification')} not shown. Choose a receiver to see more.
        </p>
      )}
    </div>
  </section>
);
