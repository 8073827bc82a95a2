import type { AckSummary, ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button } from '../shared/controls.tsx';
import { rememberedName } from '../shared/own-name.ts';
import { listed } from '../shared/words.ts';
import './acks.css';
import { useTake } from './take.ts';
import type { AckTarget } from './target.ts';

const takenWords = ({ createdBy, note }: AckSummary, ownName: string): string =>
  [`${createdBy} has it`, note || (createdBy === ownName && 'add a note')].filter(Boolean).join(' · ');

/** Offers "I take it", or names who has taken the target and opens the note. */
export function TakeButton({
  hasKey = false,
  target,
}: {
  readonly target: AckTarget | undefined;
  readonly hasKey?: boolean;
}): ReactElement | null {
  const take = useTake();
  const me = useMe();
  if (target === undefined) return null;
  const { ack, labels } = target;
  const isTaken = ack !== null && !ack.uncovered;
  const mayRespond = me.may('respond', labels);
  if (!isTaken && !mayRespond) return null;
  return (
    <Button
      className={isTaken ? 'button ack-taken' : 'button main'}
      disabled={!mayRespond}
      onClick={() => take(target)}
    >
      {isTaken ? takenWords(ack, me.name || rememberedName()) : 'I take it'}
      {hasKey && !isTaken && <kbd aria-hidden="true">a</kbd>}
    </Button>
  );
}

/** Names who has taken the problems of a row. */
export function TakenMark({ problems }: { readonly problems: readonly ShownProblem[] }): ReactElement | null {
  const acks = problems.flatMap(({ acknowledgement }) => acknowledgement ?? []);
  if (acks.length === 0) return null;
  const names = [...new Set(acks.map(({ createdBy }) => createdBy))];
  const isWhole = problems.every(
    ({ acknowledgement, folded }) => acknowledgement?.uncovered === 0 && !folded,
  );
  return (
    <span className={isWhole ? 'ack-mark' : 'ack-mark partial'} title={acks[0]?.note}>
      {listed(names, 2)} {names.length === 1 ? 'has' : 'have'} {isWhole ? 'it' : 'a part'}
    </span>
  );
}
