import { keepPreviousData } from '@tanstack/react-query';
import { getRule, patchRule, type RuleDefinition, type RulePage } from '@tocsin/api';
import { lazy, Suspense, type ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useMe } from '../access/use-me.ts';
import { copyText } from '../shared/clipboard.ts';
import { Button, TextLink } from '../shared/controls.tsx';
import { useKeys } from '../shared/keys.ts';
import { Blank, PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useAction, useEndpoint } from '../shared/queries.ts';
import { call, RequestError } from '../shared/server.ts';
import { toast } from '../shared/toast.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { alertsAddress, matchersOfLabels } from '../shared/view.ts';
import { formatAge, listed } from '../shared/words.ts';
import { openSilence, useSilenceTarget } from '../silences/open.ts';
import { ChartOfRule } from './chart.tsx';
import { History } from './history.tsx';
import { Instances } from './instances.tsx';
import { MissingSchedulers, OWN_PACE, State, useMayEdit } from './parts.tsx';
import { failureOf } from './rule-words.ts';
import { Versions } from './versions.tsx';

const Editor = lazy(async () => ({ default: (await import('./editor.tsx')).Editor }));

export function OneRule({ id }: { readonly id: string }): ReactElement {
  const [parameters] = useParameters();
  const [, navigate] = useLocation();
  const instance = parameters.get('instance');
  const given = { uid: id, instance: instance ?? undefined };
  const { data: page, error } = useEndpoint(getRule, given, {
    placeholderData: keepPreviousData,
    ...OWN_PACE,
  });
  const isEditing = parameters.has('edit');
  useKeys(isEditing ? {} : { Escape: () => navigate('/rules') });
  if (page === undefined) return <NoRule error={error} />;
  const { at, definition, rule } = page;
  return (
    <div className="page rule-page">
      <div>
        <p className="crumbs">
          <Link href="/rules">Rules</Link> / {rule.folder.split('/').at(-1)} / {rule.group}
        </p>
        <PageHead title={rule.name} summary={<State state={rule.state} />}>
          {!isEditing && <RuleActions page={page} />}
        </PageHead>
      </div>
      <UpdateErrors of={{ 'this rule': error }} />
      <MissingSchedulers names={page.missingReplicas} />
      {rule.error !== '' && (
        <div className={rule.state === 'failing' ? 'notice bad' : 'notice'}>
          {rule.state === 'failing' && <b>{failureOf(rule)}.</b>}
          <p className="mono">{rule.error}</p>
        </div>
      )}
      {definition.isPaused && <Paused page={page} />}
      {isEditing && isEditable(definition) ? (
        <Suspense fallback={<Overview page={page} />}>
          <Editor page={page} />
        </Suspense>
      ) : (
        <Overview page={page} />
      )}
      <Instances page={page} />
      <div className="rule-columns">
        {!rule.isRecording && <History id={id} at={at} labels={definition.labels} />}
        {definition.origin !== 'file' && <Versions id={id} at={at} labels={definition.labels} />}
      </div>
    </div>
  );
}

function Paused({ page }: { readonly page: RulePage }): ReactElement {
  const others = page.evaluators.filter(({ state }) => state !== 'paused').map(({ scheduler }) => scheduler);
  return (
    <p className="notice">
      <b>This rule is paused.</b>{' '}
      {others.length === 0
        ? 'It is not evaluated until somebody resumes it.'
        : `It is still evaluated by ${listed(others)}; check the connection to the database there.`}
    </p>
  );
}

const NoRule = ({ error }: { readonly error: Error | null }): ReactElement => (
  <div className="page">
    <PageHead title="Rule" />
    {error instanceof RequestError && error.status === 404 ? (
      <Blank title="This rule does not exist">
        It may have been deleted, or its name or labels have changed.{' '}
        <TextLink href="/rules">All rules</TextLink>
      </Blank>
    ) : (
      <Pending what="this rule" error={error} />
    )}
  </div>
);

const isEditable = ({ origin }: RuleDefinition): boolean => origin === 'edited' || origin === 'provisioned';

function RuleActions({ page: { definition, rule } }: { readonly page: RulePage }): ReactElement {
  const [, change] = useParameters();
  const me = useMe();
  // Rules with the same name often differ only in their severity, and the other one must not be silenced.
  const fixed = Object.entries(definition.labels).filter(
    ([, value]) => value !== '' && !value.includes('{{'),
  );
  const labels = { alertname: rule.name, ...Object.fromEntries(fixed) };
  const silenced = [matchersOfLabels(labels)];
  useSilenceTarget(() => silenced);
  const pause = useAction('Cannot change the rule', async (isPaused: boolean): Promise<void> => {
    await call(patchRule, { uid: rule.id, body: { isPaused } });
    toast(`${rule.name} ${isPaused ? 'is paused' : 'is evaluated again'}.`, {
      label: 'Undo',
      run: () => pause.mutate(!isPaused),
    });
  });
  const mayEdit = useMayEdit(labels) && definition.origin !== 'file';
  return (
    <>
      {!rule.isRecording && (
        <Link className="button" href={alertsAddress({ filters: matchersOfLabels(labels) })}>
          Its alerts
        </Link>
      )}
      {!rule.isRecording && me.may('respond', labels) && (
        <Button onClick={() => openSilence(silenced)}>Silence</Button>
      )}
      <Button className="button not-phone" onClick={() => void copyText(definition.yaml)}>
        Copy as YAML
      </Button>
      {mayEdit && isEditable(definition) && <Button onClick={() => change({ edit: 'true' })}>Edit</Button>}
      {mayEdit && definition.isPaused && (
        <Button className="button main" disabled={pause.isPending} onClick={() => pause.mutate(false)}>
          Resume
        </Button>
      )}
      {mayEdit && !definition.isPaused && (
        <Button
          title="Stops evaluating the rule and ends its alerts"
          disabled={pause.isPending}
          onClick={() => pause.mutate(true)}
        >
          Pause
        </Button>
      )}
    </>
  );
}

const ORIGINS = {
  file: 'It can only be changed there.',
  edited: 'the API.',
  provisioned: 'the console or the API. If a tool wrote it, its next run may undo a pause or an edit.',
  imported: 'an import of Prometheus rules. Import it again to change it.',
} as const;

function Overview({ page: { definition, rule } }: { readonly page: RulePage }): ReactElement {
  const { annotations, file, labels, origin, steps } = definition;
  const sources = [...new Set(steps.map(({ source }) => source))].filter(Boolean).join(', ');
  const facts = [
    ['Evaluated', `every ${formatAge(rule.intervalMs)}${sources && ` on ${sources}`}`],
    [
      'Fires',
      rule.isRecording
        ? 'never; it records a metric'
        : definition.for === '0s'
          ? 'at once'
          : `after ${definition.for}`,
    ],
    [
      'Labels',
      Object.entries(labels)
        .map((pair) => pair.join('='))
        .join(', ') || 'none',
    ],
    ...Object.entries(annotations),
    ['Comes from', file === null ? ORIGINS[origin] : `${file}. ${ORIGINS.file}`],
  ];
  return (
    <div className="rule-columns">
      <section className="card rule-definition">
        <h2>Expression</h2>
        {steps.map(({ refId, text, thresholds }) => (
          <pre key={refId} className="code">
            {steps.length > 1 && <span className="dim">{refId} = </span>}
            {text.trim()} {thresholds.join(' to ')}
          </pre>
        ))}
        <dl>
          {facts.map(([name, text]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ))}
        </dl>
      </section>
      <ChartOfRule id={rule.id} />
    </div>
  );
}
