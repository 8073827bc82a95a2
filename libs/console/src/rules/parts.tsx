/** The parts that the list and the page of a rule share. */
import type { RuleRow, RuleState } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { formatAge, listed, type Labels } from '../shared/words.ts';
import { STATE_SIGNS, stateWord } from './rule-words.ts';

/** Rules do not change with every alert, and each request goes to all schedulers. */
export const OWN_PACE = { meta: { isCostly: true } } as const;
/** An evaluation is overdue after this many intervals. */
const OVERDUE_INTERVALS = 3;

/** Without a login, a flag of the schedulers decides. If they refuse, their answer names it. */
export function useMayEdit(labels: Labels): boolean {
  const me = useMe();
  return me.isOpen || me.may('edit', labels);
}

export const State = ({ state }: { readonly state: RuleState }): ReactElement => (
  <span className={`rule-state is-${state}`}>
    <i aria-hidden="true">{STATE_SIGNS[state]}</i>
    {stateWord(state)}
  </span>
);

export function LastEvaluation({
  at,
  rule,
}: {
  readonly rule: Pick<RuleRow, 'intervalMs' | 'lastEvaluation' | 'state'>;
  readonly at: string;
}): ReactElement {
  const { intervalMs, lastEvaluation, state } = rule;
  if (state === 'paused' || state === 'waiting') return <>–</>;
  if (lastEvaluation === null) return <>not yet</>;
  const ageMs = Date.parse(at) - Date.parse(lastEvaluation);
  const isOverdue = ageMs > OVERDUE_INTERVALS * intervalMs;
  return (
    <time dateTime={lastEvaluation} title={lastEvaluation} className={isOverdue ? 'warn-text' : undefined}>
      {isOverdue && 'overdue, '}
      {formatAge(ageMs)} ago
    </time>
  );
}

export const MissingSchedulers = ({ names }: { readonly names: readonly string[] }): ReactElement | false =>
  names.length > 0 && (
    <p className="notice">
      <b>{listed(names)}</b> did not answer, so {names.length === 1 ? 'its' : 'their'} evaluations are missing
      here.
    </p>
  );

/** What the sections about the past of a rule need. */
export interface PastProps {
  readonly id: string;
  readonly at: string;
  readonly labels: Labels;
}
