/** Edits a rule. Only the fields that were touched are sent, together with the version that they are based on. */
import { useMutation } from '@tanstack/react-query';
import { patchRule, type RuleDefinition, type RulePage, type RulePatch } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { Button, ErrorNotice, Form, TextField } from '../shared/controls.tsx';
import { PairsField } from '../shared/pairs-field.tsx';
import { client } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { ChartOfRule } from './chart.tsx';
import { ExpressionField } from './expression-field.tsx';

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
      <Form className="card rule-editor" aria-label="Edit the rule" onSubmit={() => save.mutate(patch)}>
        <RuleFields definition={definition} isRecording={rule.isRecording} change={change} />
        {rule.instances > 0 && (
          <p className="dim">
            A change may end the current alerts and start new ones, so people may be notified again.
          </p>
        )}
        {save.error !== null && save.variables === patch && (
          <ErrorNotice>Cannot save: {save.error.message}</ErrorNotice>
        )}
        <p className="toolbar">
          <button className="button main" disabled={save.isPending}>
            Save
          </button>
          <Button onClick={() => setPreview(patch)}>Preview</Button>
          <Button onClick={() => close(rule.id)}>Cancel</Button>
        </p>
      </Form>
      <ChartOfRule id={rule.id} preview={preview} />
    </div>
  );
}

/** The fields that a new rule has, too. `metrics` are offered in its expression. */
export const RuleFields = ({
  change,
  definition,
  isRecording,
  metrics,
}: {
  readonly definition: Pick<RuleDefinition, 'annotations' | 'for' | 'labels' | 'steps'>;
  readonly isRecording: boolean;
  readonly change: (more: RulePatch) => void;
  readonly metrics?: readonly string[] | undefined;
}): ReactElement => (
  <>
    {definition.steps.map((step) => (
      <StepField
        key={step.refId}
        step={step}
        metrics={metrics}
        label={definition.steps.length > 1 ? `Step ${step.refId}` : 'Expression'}
        onChange={(value) => change({ steps: { [step.refId]: value } })}
      />
    ))}
    {!isRecording && (
      <TextField
        label="Fires after"
        required
        defaultValue={definition.for}
        onText={(typed) => change({ for: typed })}
      />
    )}
    <PairsField label="Labels" initial={definition.labels} onChange={(labels) => change({ labels })} />
    {!isRecording && (
      <PairsField
        label="Annotations"
        initial={definition.annotations}
        onChange={(annotations) => change({ annotations })}
      />
    )}
  </>
);

function StepField({
  label,
  metrics,
  onChange,
  step,
}: {
  readonly label: string;
  readonly step: RuleDefinition['steps'][number];
  readonly metrics: readonly string[] | undefined;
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
          metrics={metrics}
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
