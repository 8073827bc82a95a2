import type { ReactElement } from 'react';
import { whereOf } from '../shared/problem.ts';
import { listed } from '../shared/words.ts';

interface Props {
  readonly labels: Readonly<Record<string, string>>;
  /** The names of its alerts, if they are known. */
  readonly names?: readonly string[] | undefined;
}

/** Names a group as Now names its problems. */
export const GroupName = ({ labels, names = [] }: Props): ReactElement => (
  <>
    <b>{labels['alertname'] || listed(names, 2) || 'Alerts'}</b>{' '}
    <span className="dim">{whereOf({ labels, commonLabels: {} })}</span>
  </>
);
