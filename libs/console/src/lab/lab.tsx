/** Tries an alert and a change of the routing before they are real. Nothing is sent. */
import type { ShownRouting } from '@tocsin/api';
import { useEffect, useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Field, Select } from '../shared/controls.tsx';
import { Blank, PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useRouting } from '../shared/saving.ts';
import { TimeField } from '../shared/time-field.tsx';
import { matchersOfLabels } from '../shared/view.ts';
import { Routes } from '../story/routes.tsx';
import { AlertPicker } from './alert-picker.tsx';
import { Candidate } from './candidate.tsx';
import { draftOf, findPart, FIRST_TEXTS, isChanged, KIND_WORDS, triedPartOf, type Draft } from './draft.ts';
import { Messages } from './messages.tsx';
import { PartEditor } from './part-editor.tsx';
import { Replay, ReplayVerdict, useReplay } from './replay.tsx';
import { usePreview } from './use-preview.ts';
import './lab.css';

/** The choices that are not a saved part. Those are named like `template:slack`. */
const [ROUTES, PASTED] = ['routes:', 'pasted'];
const NEW_PARTS = ['mute-timing', 'template'] as const;

interface Work {
  readonly choice: string;
  readonly config: string;
  /** The unsaved changes, by choice. */
  readonly drafts: Readonly<Record<string, Draft | undefined>>;
}

/** It outlives a visit to another page. A configuration contains secrets, so it is not in the address or in storage. */
let kept: Work = { choice: ROUTES, config: '', drafts: {} };

const choiceOf = ({ kind, name }: Pick<Draft, 'kind' | 'name'>): string => `${kind}:${name}`;

function draftIn({ choice, drafts }: Work, { parts }: ShownRouting): Draft | undefined {
  const saved = parts.find((part) => choiceOf(part) === choice);
  const kind = NEW_PARTS.find((each) => each === choice);
  return (
    drafts[choice] ??
    (kind ? { kind, name: '', text: FIRST_TEXTS[kind], base: undefined } : saved && draftOf(saved))
  );
}

/** Only changed drafts are kept, so that the others follow what colleagues save. */
function withDraft(work: Work, draft: Draft | undefined): Work {
  if (draft !== undefined && isChanged(draft))
    return { ...work, drafts: { ...work.drafts, [work.choice]: draft } };
  return {
    ...work,
    choice: draft === undefined ? ROUTES : choiceOf(draft),
    drafts: { ...work.drafts, [work.choice]: undefined },
  };
}

/** Accepts one label per line, as well as `{a="b", c="d"}`. */
const inBraces = (text: string): string =>
  `{${text
    .replace(/^\s*\{|\}\s*$/g, '')
    .trim()
    .replace(/,?\s*\n\s*/g, ',')}}`;

export function Lab(): ReactElement {
  const [view, change] = useParameters();
  const [work, setWork] = useState(kept);
  const keep = (next: Work): void => setWork((kept = next));
  const mayEdit = useMe().mayAll('edit');
  const routing = useRouting(mayEdit);
  const draft = routing.data && draftIn(work, routing.data);
  const config = work.choice === PASTED ? work.config : '';
  const part = triedPartOf(draft);
  const [labels, at] = [view.get('labels') ?? '', view.get('at') ?? ''];
  const pasted = config.trim() === '' ? undefined : ({ kind: 'configuration', text: config } as const);
  const prediction = usePreview(
    { labels: labels.trim() && inBraces(labels), at },
    part ?? pasted,
    part === undefined && config !== '' ? 0 : routing.dataUpdatedAt,
  );
  const { data, error, isOutdated } = prediction;
  const isValid = mayEdit && error === null && data?.errors.length === 0;
  const replaying = useReplay(
    isValid ? (part ?? pasted) : undefined,
    routing.data?.parts.map(({ version }) => version).join() ?? '',
    !isOutdated,
  );
  const verdict = replaying && <ReplayVerdict {...replaying} />;
  const hasUnsaved = Object.values(work.drafts).some(Boolean);
  useEffect(() => {
    const ask = (event: Event): void => event.preventDefault();
    if (hasUnsaved) addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, [hasUnsaved]);
  const pick = (picked: Readonly<Record<string, string>>, time = at): void =>
    change({ labels: matchersOfLabels(picked).join('\n'), at: time });
  return (
    <div className="page">
      <PageHead
        title="Lab"
        summary="Try an alert or a change. Nothing is sent, and nothing changes until you save."
      />
      <div className="lab">
        <section>
          <h2>Alert</h2>
          <div className="card lab-form">
            <Field label="Labels">
              <textarea
                className="input mono"
                rows={6}
                spellCheck={false}
                autoCapitalize="off"
                placeholder={'alertname=HighErrorRate\nseverity=critical\nteam=search'}
                value={labels}
                onChange={({ target }) => change({ labels: target.value })}
              />
            </Field>
            <Field label="Begins to fire (now, if empty)">
              <TimeField value={at} onChange={(time) => change({ at: time })} />
            </Field>
            <AlertPicker pick={pick} />
          </div>
        </section>
        {data?.alert ? (
          <>
            <section aria-busy={isOutdated}>
              <h2>
                Routes{' '}
                <span>
                  of the {part ? 'changed' : config.trim() === '' ? 'running' : 'pasted'} configuration
                </span>
              </h2>
              <div className="card">
                <Routes routing={data.alert.routing} />
              </div>
            </section>
            <section aria-busy={isOutdated}>
              <h2>
                Messages <span>if it fires for a day, alone in its group</span>
              </h2>
              <Messages preview={data.alert} />
            </section>
          </>
        ) : (
          <section className="lab-wide" aria-live="polite">
            <h2>Routes and messages</h2>
            {error !== null ? (
              <Blank title="Cannot try this">{error.message}</Blank>
            ) : data?.errors.length ? (
              <Blank title="The text below has errors">Correct them, or discard it.</Blank>
            ) : (
              <Blank title="Who would be notified?">Enter labels, or pick an alert.</Blank>
            )}
          </section>
        )}
      </div>
      {mayEdit && (
        <section className="lab-form">
          <div className="toolbar lab-choice">
            <h2>Change</h2>
            <Choice
              work={work}
              parts={routing.data?.parts ?? []}
              choose={(choice) => keep({ ...work, choice })}
            />
          </div>
          {work.choice === PASTED ? (
            <Candidate
              label="Configuration"
              placeholder="Paste alertmanager.yml"
              text={config}
              onChange={(text) => keep({ ...work, config: text })}
              prediction={prediction}
              below={verdict}
            >
              {config.trim() === '' && (
                <Blank title="What would change?">
                  Paste a configuration to see its errors, and which alerts would go elsewhere. It is not
                  saved.
                </Blank>
              )}
              {pasted && isValid && (
                <Blank title="The configuration is valid">The replay below shows what it changes.</Blank>
              )}
            </Candidate>
          ) : routing.data === undefined ? (
            <Pending what="the routing" error={routing.error} />
          ) : draft === undefined ? (
            <Blank title="This was deleted" />
          ) : (
            <PartEditor
              key={work.choice}
              routing={routing.data}
              draft={draft}
              setDraft={(next) => keep(withDraft({ ...kept, choice: work.choice }, next))}
              prediction={prediction}
              verdict={verdict}
            />
          )}
        </section>
      )}
      {replaying && <Replay {...replaying} pick={pick} />}
    </div>
  );
}

function Choice({
  choose,
  parts,
  work: { choice, drafts },
}: {
  readonly work: Work;
  readonly parts: ShownRouting['parts'];
  readonly choose: (choice: string) => void;
}): ReactElement {
  const deleted = Object.values(drafts).flatMap((draft) =>
    draft?.base && !findPart(parts, draft) ? draft : [],
  );
  const options = [
    ...[...parts, ...deleted].map(
      (part) => [choiceOf(part), `${KIND_WORDS[part.kind]} ${part.name}`.trim()] as const,
    ),
    ...NEW_PARTS.map((kind) => [kind, `New ${KIND_WORDS[kind].toLowerCase()}`] as const),
    [PASTED, 'A whole configuration'] as const,
  ];
  return (
    <Select aria-label="What to change" value={choice} onText={choose}>
      {options.map(([value, label]) => (
        <option key={value} value={value}>
          {drafts[value] === undefined ? label : `${label} (not saved)`}
        </option>
      ))}
    </Select>
  );
}
