/** Edits the routes, a mute timing or a template. A text can only be saved while Lab shows what it would change. */
import { useMutation } from '@tanstack/react-query';
import type { RoutingPart, ShownRouting } from '@tocsin/api';
import type { ReactElement, ReactNode } from 'react';
import { copyText } from '../shared/clipboard.ts';
import { Button, ErrorNotice, TextField } from '../shared/controls.tsx';
import { Blank } from '../shared/page.tsx';
import { changeRouting, isRefusal, savedWords, saveFailure, showRouting } from '../shared/saving.ts';
import { toast } from '../shared/toast.tsx';
import { Candidate } from './candidate.tsx';
import {
  draftOf,
  fileTextOf,
  findPart,
  isChanged,
  KIND_WORDS,
  saveDraft,
  triedPartOf,
  type Draft,
} from './draft.ts';
import { lineDiff } from './line-diff.ts';
import type { Prediction } from './use-preview.ts';

const DIFF_LINES_MAX = 300;

interface Props {
  readonly routing: ShownRouting;
  readonly draft: Draft;
  /** Undefined drops the draft. */
  readonly setDraft: (draft: Draft | undefined) => void;
  readonly prediction: Prediction;
  /** The result of the replay. */
  readonly verdict: ReactNode;
}

export function PartEditor({ draft, prediction, routing, setDraft, verdict }: Props): ReactElement {
  const { base, isDeleted = false, kind, name } = draft;
  const isTried = triedPartOf(draft) !== undefined;
  const answer = isTried ? prediction.data : undefined;
  const write = useMutation({
    async mutationFn(expected: RoutingPart | undefined) {
      const { behind, routing: read } = await changeRouting(
        () => saveDraft(draft),
        ({ parts }) => findPart(parts, draft)?.version === expected?.version,
      );
      showRouting(read);
      setDraft(expected && draftOf(expected));
      const what = kind === 'routes' ? 'The routes are' : `${name} is`;
      toast(savedWords(`${what} ${expected ? 'saved and loaded' : 'deleted'}`, behind));
    },
  });
  const change = (next: Draft | undefined): void => {
    if (write.isPending) return;
    setDraft(next);
    write.reset();
  };
  const latest = findPart(routing.parts, draft);
  const hasConflict = latest?.version !== base?.version && !write.isPending;
  const isValid = answer !== undefined && answer.errors.length === 0 && prediction.error === null;
  const after = answer?.part ?? undefined;
  const isSame = after?.version === latest?.version;
  return (
    <Candidate
      label={KIND_WORDS[kind]}
      text={draft.text}
      onChange={(text) => change({ ...draft, text, isDeleted: false })}
      prediction={{ ...prediction, data: answer }}
      above={
        <>
          {routing.refusal !== null && (
            <p className="notice">
              <b>This cannot be saved here:</b> {routing.refusal}.
            </p>
          )}
          {base === undefined && (
            <TextField
              label={`Name of the ${KIND_WORDS[kind].toLowerCase()}`}
              value={name}
              onText={(typed) => change({ ...draft, name: typed })}
            />
          )}
        </>
      }
      below={
        <>
          {write.error !== null && !(hasConflict && isRefusal(write.error)) && (
            <ErrorNotice>{saveFailure(write.error)}</ErrorNotice>
          )}
          <p className="toolbar">
            {routing.refusal === null && (
              <Button
                className="button main"
                disabled={!isValid || isSame || prediction.isOutdated || hasConflict || write.isPending}
                onClick={() => write.mutate(after)}
              >
                {isDeleted ? 'Save the deletion' : 'Save'}
              </Button>
            )}
            <Button onClick={() => void copyText(fileTextOf(draft))}>
              {kind === 'template' ? 'Copy the template' : 'Copy as YAML'}
            </Button>
            {isChanged(draft) ? (
              <Button onClick={() => change(latest && draftOf(latest))}>Discard my changes</Button>
            ) : (
              kind !== 'routes' &&
              routing.refusal === null && (
                <Button onClick={() => change({ ...draft, isDeleted: true })}>Delete</Button>
              )
            )}
          </p>
          {verdict}
        </>
      }
    >
      {hasConflict && (
        <Conflict draft={draft} theirs={latest} accept={() => change({ ...draft, base: latest })} />
      )}
      {isValid && !isSame && (
        <Diff title="What would change" before={latest?.text ?? ''} after={after?.text ?? ''} />
      )}
      {isValid && isSame && (
        <Blank title="Nothing would change">Comments and the layout of YAML are not saved.</Blank>
      )}
      {isValid && kind !== 'template' && /(?:^|\s)#/.test(draft.text) && !isSame && (
        <p className="dim">Comments are not saved.</p>
      )}
      {isValid && kind === 'template' && answer.alert === null && (
        <p className="dim">Pick an alert above to read its messages with this template.</p>
      )}
      {!isTried && !hasConflict && (
        <Blank title="What would change?">
          {base === undefined ? 'Enter a name' : 'Edit the text'} to see its errors and its effect before you
          save.
          {kind === 'routes' && ` The receivers are ${receiverNames(routing)}.`}
        </Blank>
      )}
    </Candidate>
  );
}

const receiverNames = ({ receivers }: ShownRouting): string =>
  receivers
    .toSorted((a, b) => Number(a.isUsed) - Number(b.isUsed))
    .slice(0, 12)
    .map(({ name }) => name)
    .join(', ') + (receivers.length > 12 ? ` and ${receivers.length - 12} more` : '');

function Conflict({
  accept,
  draft: { base },
  theirs,
}: {
  readonly draft: Draft;
  readonly theirs: RoutingPart | undefined;
  readonly accept: () => void;
}): ReactElement {
  return (
    <div className="notice lab-form" role="alert">
      <p>
        <b>
          {base === undefined
            ? 'This name is taken.'
            : `This was ${theirs === undefined ? 'deleted' : 'saved'} while you were editing it.`}
        </b>{' '}
        Your text is still in the field. Add what you want to keep of the saved version to your text.
      </p>
      <Diff title="Saved in the meantime" before={base?.text ?? ''} after={theirs?.text ?? ''} />
      <p className="toolbar">
        <Button onClick={accept}>Continue with my text</Button>
        {theirs !== undefined && (
          <Button onClick={() => void copyText(theirs.text)}>Copy the saved version</Button>
        )}
      </p>
    </div>
  );
}

function Diff({
  after,
  before,
  title,
}: Readonly<Record<'title' | 'before' | 'after', string>>): ReactElement {
  const lines = lineDiff(before, after);
  const countOf = (wanted: string): number => lines.filter(({ sign }) => sign === wanted).length;
  return (
    <figure className="lab-diff" aria-label={title}>
      <figcaption>
        <b>{title}</b>{' '}
        <span className="dim">
          Lines: {countOf('+')} added, {countOf('-')} removed
          {lines.length > DIFF_LINES_MAX && '; only the first are shown'}
        </span>
      </figcaption>
      <pre className="code" tabIndex={0}>
        {lines.slice(0, DIFF_LINES_MAX).map(({ sign, text }, index) => {
          const Line = sign === '+' ? 'ins' : sign === '-' ? 'del' : 'span';
          return <Line key={index}>{`${sign} ${text}\n`}</Line>;
        })}
      </pre>
    </figure>
  );
}
