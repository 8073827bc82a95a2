/**
 * Creates a rule as in a rule file of Prometheus. It gets a group of its own, which must not exist yet. So saving
 * cannot replace anybody else's rule.
 */
import { useMutation } from '@tanstack/react-query';
import { getNewRuleFacts, getRules, type RulePatch } from '@tocsin/api';
import { formatYaml } from '@tocsin/settings';
import { useState, type ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { copyText } from '../shared/clipboard.ts';
import { Button, ErrorNotice, Form, TextButton, TextField } from '../shared/controls.tsx';
import { Blank, PageHead } from '../shared/page.tsx';
import { client, useEndpoint } from '../shared/queries.ts';
import { confirmed, saveFailure, savedWords } from '../shared/saving.ts';
import { call, RequestError, save } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { ChartOfRule } from './chart.tsx';
import { RuleFields } from './editor.tsx';
import { OWN_PACE } from './parts.tsx';
import { Trial, type WrittenRule } from './trial.tsx';

const FIRST = {
  steps: [{ refId: 'query', kind: 'promql', text: '', thresholds: [], source: '' }],
  for: '5m',
  labels: { severity: 'warning' },
  annotations: { summary: '' },
} as const;
const ONCE = { refetchInterval: false, refetchOnWindowFocus: false, ...OWN_PACE } as const;

const withValues = (pairs: WrittenRule['labels']): WrittenRule['labels'] =>
  Object.fromEntries(Object.entries(pairs).filter(([, value]) => value !== ''));

export function NewRule(): ReactElement {
  const [, navigate] = useLocation();
  const [place, setPlace] = useState({ name: '', folder: 'console', group: '', interval: '1m' });
  const [patch, setPatch] = useState<RulePatch>({});
  const [tried, setTried] = useState<WrittenRule>();
  const facts = useEndpoint(getNewRuleFacts, {}, ONCE);
  const schedulers = useEndpoint(getRules, { limit: 1 }, ONCE).data?.schedulers.length;
  const rule: WrittenRule = {
    alert: place.name.trim(),
    expr: String(patch.steps?.['query'] ?? '').trim(),
    for: patch.for ?? FIRST.for,
    labels: withValues(patch.labels ?? FIRST.labels),
    annotations: withValues(patch.annotations ?? FIRST.annotations),
  };
  const folder = place.folder.trim();
  const group = {
    name: place.group.trim() || rule.alert,
    interval: place.interval.trim(),
    rules: [{ ...rule }],
  };
  const create = useMutation({
    async mutationFn() {
      const path = `/prometheus/config/v1/rules/${encodeURIComponent(folder)}`;
      const behind = await save('POST', path, group, { 'If-None-Match': '*' });
      const search = `${rule.alert} ${group.name}`;
      const saved = await confirmed(async () =>
        (await call(getRules, { search, limit: 500 })).rules.find(
          (each) => each.folder === folder && each.group === group.name,
        ),
      );
      toast(savedWords(`${rule.alert} is saved`, behind));
      void client.invalidateQueries({ refetchType: 'none' });
      navigate(`/rules/${saved.id}`, { replace: true });
    },
  });
  const isShared = facts.data?.isShared === true || schedulers === 1;
  const isKnown = facts.data !== undefined && (isShared || schedulers !== undefined);
  const isComplete = rule.alert !== '' && rule.expr !== '';
  const field = (name: keyof typeof place, label: string, placeholder?: string): ReactElement => (
    <TextField
      label={label}
      required={name !== 'group'}
      placeholder={placeholder}
      value={place[name]}
      onText={(typed) => setPlace({ ...place, [name]: typed })}
    />
  );
  return (
    <div className="page rule-page">
      <div>
        <p className="crumbs">
          <Link href="/rules">Rules</Link>
        </p>
        <PageHead
          title="New rule"
          summary={facts.data && `It queries the data source ${facts.data.source.name}.`}
        />
      </div>
      {facts.error !== null && (
        <p className="notice" role="alert">
          <b>The rule cannot be saved here:</b> {facts.error.message}. You can copy it into a rule file.{' '}
          <TextButton onClick={() => void facts.refetch()}>Check again</TextButton>
        </p>
      )}
      {isKnown && !isShared && (
        <p className="notice">
          <b>There is no database to save the rule in.</b> Only one of the {schedulers} schedulers would get
          it. Copy it into a rule file, or start them with <code>--database.url</code>.
        </p>
      )}
      <div className="rule-columns rule-new">
        <Form
          className="card rule-editor"
          aria-label="New rule"
          onChange={() => create.isError && create.reset()}
          onSubmit={() => create.mutate()}
        >
          {field('name', 'Name of the alert', 'HighErrorRate')}
          <RuleFields
            definition={FIRST}
            isRecording={false}
            metrics={facts.data?.metrics}
            change={(more) => setPatch((before) => ({ ...before, ...more }))}
          />
          {facts.data?.metricsError && (
            <p className="warn-text">Cannot offer all metrics: {facts.data.metricsError}</p>
          )}
          <div className="rule-place">
            {field('interval', 'Evaluated every')}
            {field('folder', 'Folder')}
            {field('group', 'New group', rule.alert || 'like the alert')}
          </div>
          {create.error !== null && (
            <ErrorNotice>
              {saveFailure(create.error)}
              {create.error instanceof RequestError && create.error.status === 409 && (
                <>
                  . Nothing was replaced. Choose another group, or{' '}
                  <a className="link" target="_blank" href={`?search=${encodeURIComponent(group.name)}`}>
                    look at the existing one
                  </a>
                  .
                </>
              )}
            </ErrorNotice>
          )}
          <p className="toolbar">
            {facts.error === null && (isShared || !isKnown) && (
              <button className="button main" disabled={!isKnown || !isComplete || create.isPending}>
                Save
              </button>
            )}
            <Button
              disabled={rule.expr === ''}
              onClick={() => {
                // The same rule may have other alerts by now.
                void client.invalidateQueries({ queryKey: ['trial'] });
                setTried({ ...rule, alert: rule.alert || 'NewRule' });
              }}
            >
              Preview
            </Button>
            <Button disabled={!isComplete} onClick={() => void copyText(formatYaml({ groups: [group] }))}>
              Copy as YAML
            </Button>
            <Link className="button" href="/rules">
              Cancel
            </Link>
          </p>
        </Form>
        {tried === undefined ? (
          <Blank title="What would it do?">
            Write an expression and choose Preview. You see its chart, the alerts that would fire now, and who
            would be notified.
          </Blank>
        ) : (
          <div>
            {JSON.stringify(tried) !== JSON.stringify({ ...rule, alert: rule.alert || 'NewRule' }) && (
              <p className="notice">You have changed the rule since this preview.</p>
            )}
            <ChartOfRule preview={tried} />
            <Trial rule={tried} />
          </div>
        )}
      </div>
    </div>
  );
}
