/** Edits a rule. Only the fields that were touched are sent, together with the version that they are based on. */
import { useMutation } from '@tanstack/react-query';
import { patchRule, type RuleDefinition, type RulePage, type RulePatch } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { client } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { ChartOfRule } from './chart.tsx';
import { ExpressionField } from './expression-field.tsx';
import type { Labels } from './rule-words.ts';

/** The scheduler says where in the request an error is, which means nothing in a form. */
const PLACE_IN_REQUEST = /line 1, column 1: |^steps\./g;

export function Editor({ page: { definition: latest, rule } }: { readonly page: RulePage }): ReactElement {
  const [definition] = useState(latest);
  const [patch, setPatch] = useState<RulePatch>({});
  const [preview, setPreview] = useState<RulePatch>();
  const [, navigate] = useLocation();
  const close = (id: string): void => navigate(`/rules/${id}`, { replace: true });
  const change = (more: RulePatch): void =>
    setPatch((before) => ({ ...before, ...more, steps: { ...before.steps, ...more.steps } }));
  const save = useMutation({
    mutationFn: (sent: RulePatch) =>
      call(patchRule, { uid: rule.id, body: { version: definition.version, ...sent } }),
    onSuccess({ uid }) {
      toast(`${rule.name} is saved.`);
      close(uid);
      void client.invalidateQueries({ refetchType: uid === rule.id ? 'active' : 'none' });
    },
  });
  return (
    <div className="rule-columns">
      <form
        className="card rule-editor"
        aria-label="Edit the rule"
        onSubmit={(event) => {
          event.preventDefault();
          save.mutate(patch);
        }}
      >
        {definition.steps.map((step) => (
          <StepField
            key={step.refId}
            step={step}
            label={definition.steps.length > 1 ? `Step ${step.refId}` : 'Expression'}
            onChange={(value) => change({ steps: { [step.refId]: value } })}
          />
        ))}
        {!rule.isRecording && (
          <label className="field">
            <span>Fires after</span>
            <input
              className="input"
              required
              defaultValue={definition.for}
              onChange={({ target }) => change({ for: target.value })}
            />
          </label>
        )}
        <PairsField label="Labels" initial={definition.labels} onChange={(labels) => change({ labels })} />
        {!rule.isRecording && (
          <PairsField
            label="Annotations"
            initial={definition.annotations}
            onChange={(annotations) => change({ annotations })}
          />
        )}
        {rule.instances > 0 && (
          <p className="dim">
            A change may end the current alerts and start new ones, so people may be notified again.
          </p>
        )}
        {save.error !== null && save.variables === patch && (
          <p className="notice bad" role="alert">
            Cannot save: {save.error.message.replaceAll(PLACE_IN_REQUEST, '')}
          </p>
        )}
        <p className="toolbar">
          <button className="button main" disabled={save.isPending}>
            Save
          </button>
          <button type="button" className="button" onClick={() => setPreview(patch)}>
            Preview
          </button>
          <button type="button" className="button" onClick={() => close(rule.id)}>
            Cancel
          </button>
        </p>
      </form>
      <ChartOfRule id={rule.id} preview={preview} />
    </div>
  );
}

function StepField({
  label,
  onChange,
  step,
}: {
  readonly label: string;
  readonly step: RuleDefinition['steps'][number];
  readonly onChange: (value: string | readonly number[]) => void;
}): ReactElement {
  const [thresholds, setThresholds] = useState(step.thresholds);
  const changeThresholds = (next: readonly number[]): void => {
    setThresholds(next);
    onChange(next);
  };
  return (
    <div className="field">
      <span>{label}</span>
      {step.kind === 'promql' || step.kind === 'text' ? (
        <ExpressionField
          label={label}
          initial={step.text}
          isPromql={step.kind === 'promql'}
          onChange={onChange}
        />
      ) : (
        <p className="toolbar mono">
          {step.text}
          {step.thresholds.map((value, index) => (
            <input
              key={index}
              className="input"
              type="number"
              step="any"
              required
              aria-label={`${label}, threshold ${index + 1}`}
              defaultValue={value}
              onChange={({ target }) => changeThresholds(thresholds.with(index, target.valueAsNumber))}
            />
          ))}
        </p>
      )}
    </div>
  );
}

/** There is always an empty row at the end. A row without a name is not saved. */
function PairsField({
  initial,
  label,
  onChange,
}: {
  readonly label: string;
  readonly initial: Labels;
  readonly onChange: (pairs: Labels) => void;
}): ReactElement {
  const [pairs, setPairs] = useState(Object.entries(initial));
  const change = (index: number, pair: [string, string]): void => {
    const next = pairs.toSpliced(index, 1, pair);
    setPairs(next);
    onChange(Object.fromEntries(next.filter(([name]) => name !== '')));
  };
  return (
    <div className="field" role="group" aria-label={label}>
      <span>{label}</span>
      {[...pairs, ['', ''] as const].map(([name, value], index) => (
        <p key={index} className="rule-pair">
          <input
            className="input mono"
            aria-label="Name"
            placeholder="name"
            value={name}
            onChange={({ target }) => change(index, [target.value.trim(), value])}
          />
          <textarea
            className="input mono"
            rows={1}
            aria-label={`Value of ${name || 'the new name'}`}
            placeholder="value"
            value={value}
            onChange={({ target }) => change(index, [name, target.value])}
          />
        </p>
      ))}
    </div>
  );
}
