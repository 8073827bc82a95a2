import { useMutation } from '@tanstack/react-query';
import { useState, type ReactElement, type ReactNode } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button, ErrorNotice, Form, TextField } from '../shared/controls.tsx';
import { useNow } from '../shared/live.ts';
import { RequestError } from '../shared/server.ts';
import { matcher } from '../shared/view.ts';
import { rememberedName, rememberName } from '../shared/own-name.ts';
import { saveDraft } from './changes.ts';
import { CopyAs } from './copy-as.tsx';
import { labelsOf, withMatchers, type Draft } from './draft.ts';
import { ImpactDetails, ImpactSummary, useImpact } from './impact.tsx';
import { MatchersField } from './matchers-field.tsx';
import { openSilence, type MatcherLists } from './open.ts';
import { PeriodField } from './period-field.tsx';
import { periodText } from './words.ts';

interface Props {
  readonly first: Draft;
  readonly close: () => void;
  /** Ends what is being edited. */
  readonly removal?: { readonly label: string; readonly run: () => Promise<void> } | undefined;
  readonly children?: ReactNode;
}

export function SilenceForm({ first, close, removal, children }: Props): ReactElement {
  const me = useMe();
  const [entered, setEntered] = useState({
    ...first,
    createdBy: first.createdBy || me.name || rememberedName(),
  });
  const requiredFor = (list: readonly string[]): readonly string[] =>
    me.requiredMatchers(labelsOf(list)).map(({ name, type, value }) => matcher(name, value, type));
  const draft = {
    ...entered,
    lists: entered.lists.flatMap((list) => withMatchers([list], requiredFor(list))),
  };
  const impact = useImpact(draft.lists);
  const action = useMutation({ mutationFn: (run: () => Promise<void>) => run(), onSuccess: close });
  const change = (part: Partial<Draft>): void => setEntered((before) => ({ ...before, ...part }));
  const setLists = (lists: MatcherLists): void => {
    change({ lists });
    if (new URLSearchParams(location.search).has('silence')) openSilence(lists);
  };
  const isBlocked = action.isPending || !me.may('respond');
  const now = useNow(10_000);
  return (
    <Form onSubmit={() => action.mutate(() => saveDraft(draft, first))}>
      {children}
      <MatchersField lists={draft.lists} required={entered.lists.flatMap(requiredFor)} onChange={setLists} />
      <ImpactSummary impact={impact} draft={draft} />
      <PeriodField
        draft={draft}
        maxDurationMs={impact.data?.policy.maxDurationMs ?? 0}
        now={now}
        change={change}
      />
      <Reason draft={draft} signedInAs={me.name} change={change} />
      <div className="toolbar silence-submit">
        <button className="button main" disabled={isBlocked}>
          {draft.id === undefined ? 'Silence' : 'Save:'} {periodText(draft, now)}
        </button>
        {removal && (
          <Button disabled={isBlocked} onClick={() => action.mutate(removal.run)}>
            {removal.label}
          </Button>
        )}
        {draft.id === undefined && <CopyAs draft={draft} tenant={me.tenant} />}
        {!me.may('respond') && <p className="notice">You need the role responder to change silences.</p>}
        {action.error && <ErrorNotice>{failureText(action.error)}</ErrorNotice>}
      </div>
      {impact.data && <ImpactDetails impact={impact.data} lists={draft.lists} onChange={setLists} />}
    </Form>
  );
}

const failureText = (error: Error): string =>
  error instanceof RequestError && error.status < 500
    ? `Not saved: ${error.message}`
    : `It is unknown whether this was saved (${error.message}). Check the list of silences before you try again.`;

interface ReasonProps {
  readonly draft: Draft;
  readonly signedInAs: string;
  readonly change: (part: Partial<Draft>) => void;
}

const Reason = ({ draft, signedInAs, change }: ReasonProps): ReactElement => (
  <div className="silence-reason">
    <TextField
      label="Why"
      name="comment"
      required
      placeholder="Reason, ticket or link"
      value={draft.comment}
      onText={(text) => change({ comment: text })}
    />
    <TextField
      label={signedInAs === '' ? 'Owner' : 'Signed in as'}
      name="owner"
      required
      placeholder="Your name"
      disabled={signedInAs !== ''}
      value={signedInAs || draft.createdBy}
      onText={(text) => {
        change({ createdBy: text });
        rememberName(text);
      }}
    />
  </div>
);
