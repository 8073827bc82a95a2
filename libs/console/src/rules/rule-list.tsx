import { keepPreviousData } from '@tanstack/react-query';
import {
  getRuleMessages,
  getRules,
  RULE_STATES,
  type RuleList,
  type RuleMessages,
  type RuleRow,
} from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Link } from 'wouter';
import { Button, TextButton, TextInput } from '../shared/controls.tsx';
import { moveFocus, useKeys } from '../shared/keys.ts';
import { Blank, PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { formatCount, listed } from '../shared/words.ts';
import { LastEvaluation, MissingSchedulers, OWN_PACE, State, useMayEdit } from './parts.tsx';
import { failureOf, formatMs, rulesSummary, stateWord } from './rule-words.ts';

/** The server returns this many by default. */
const PAGE_RULES = 50;
const MESSAGES_EVERY_MS = 300_000;

export function AllRules(): ReactElement {
  const [parameters] = useParameters();
  const given = {
    state: RULE_STATES.find((state) => state === parameters.get('state')),
    search: parameters.get('search') ?? undefined,
    offset: Number(parameters.get('offset')) || undefined,
  };
  const { data, error, isPlaceholderData } = useEndpoint(getRules, given, {
    placeholderData: keepPreviousData,
    ...OWN_PACE,
  });
  const mayEdit = useMayEdit({});
  useKeys({ j: () => moveFocus('.rules-table a', 1), k: () => moveFocus('.rules-table a', -1) });
  if (data === undefined)
    return (
      <div className="page">
        <PageHead title="Rules" />
        <Pending what="the rules" error={error} />
      </div>
    );
  const all = Object.values(data.counts).reduce((sum, count) => sum + count, 0);
  return (
    <div className="page">
      <PageHead title="Rules" summary={error === null ? rulesSummary(data) : 'Their state is unknown'}>
        {mayEdit && (
          <Link className="button main" href="/rules?new=true">
            New rule
          </Link>
        )}
      </PageHead>
      <UpdateErrors of={{ 'the rules': error }} />
      <MissingSchedulers names={data.missingReplicas} />
      {data.errors.length > 0 && (
        <div className="notice bad">
          <b>Rule files have errors.</b> Their last valid version is evaluated, if there was one.
          {data.errors.map((text) => (
            <p key={text} className="mono">
              {text}
            </p>
          ))}
        </div>
      )}
      {all === 0 ? (
        <Blank title="There are no rules yet">
          Give the schedulers rule files with <code>--rules</code>, or create rules here, with mimirtool or
          with Terraform.
        </Blank>
      ) : (
        <div className="list">
          <Filters list={data} />
          {data.rules.length === 0 ? (
            <Blank title="No rule matches" />
          ) : (
            <Table list={data} key={JSON.stringify([given, isPlaceholderData])} />
          )}
        </div>
      )}
    </div>
  );
}

function Filters({ list: { counts, rules, total } }: { readonly list: RuleList }): ReactElement {
  const [parameters, change] = useParameters();
  const chosen = parameters.get('state');
  const offset = Number(parameters.get('offset'));
  const states = RULE_STATES.filter((state) => state in counts || state === chosen);
  const turn = (by: number): void => change({ offset: offset + by > 0 ? String(offset + by) : '' });
  return (
    <div className="toolbar">
      <TextInput
        className="input rules-search"
        type="search"
        aria-label="Find a rule"
        placeholder="Name, file or group"
        value={parameters.get('search') ?? ''}
        onText={(typed) => change({ search: typed, offset: '' })}
      />
      {states.map((state) => (
        <Button
          key={state}
          className={`button small${state === chosen ? '' : ' not-phone'}`}
          aria-pressed={state === chosen}
          onClick={() => change({ state: state === chosen ? '' : state, offset: '' })}
        >
          {formatCount(counts[state] ?? 0)} {stateWord(state)}
        </Button>
      ))}
      {total > rules.length && (
        <span className="toolbar rules-end dim">
          {offset + 1}–{offset + rules.length} of {formatCount(total)}
          <Button className="button small" disabled={offset === 0} onClick={() => turn(-PAGE_RULES)}>
            Previous
          </Button>
          <Button
            className="button small"
            disabled={offset + PAGE_RULES >= total}
            onClick={() => turn(PAGE_RULES)}
          >
            Next
          </Button>
        </span>
      )}
    </div>
  );
}

/** Rows keep their place while the pointer or the focus is on them. */
function Table({ list }: { readonly list: RuleList }): ReactElement {
  const [frozen, hold] = useState<readonly RuleRow[]>();
  const { data: messages } = useEndpoint(
    getRuleMessages,
    {},
    {
      refetchInterval: MESSAGES_EVERY_MS,
      staleTime: MESSAGES_EVERY_MS,
      refetchOnWindowFocus: false,
      ...OWN_PACE,
    },
  );
  const rows = frozen?.map((row) => list.rules.find(({ id }) => id === row.id) ?? row) ?? list.rules;
  const isOutdated =
    rows.length !== list.rules.length || rows.some((row, index) => row !== list.rules[index]);
  return (
    <table className="table stacked rules-table">
      <thead>
        <tr>
          <th>State</th>
          <th>Rule</th>
          <th className="fill">
            Group or error{' '}
            {isOutdated && <TextButton onClick={() => hold(undefined)}>Show the new order</TextButton>}
          </th>
          <th className="right">Instances</th>
          <th className="right">Last evaluation</th>
          <th className="right">Duration</th>
          <th>Evaluated by</th>
          <th className="right">Messages in 7 days</th>
        </tr>
      </thead>
      <tbody
        onPointerMove={() => hold(frozen ?? rows)}
        onFocus={() => hold(rows)}
        onPointerLeave={() => hold(undefined)}
        onBlur={() => hold(undefined)}
      >
        {rows.map((rule) => (
          <Row key={rule.id} rule={rule} list={list} messages={messages} />
        ))}
      </tbody>
    </table>
  );
}

function Row({
  list,
  messages,
  rule,
}: {
  readonly rule: RuleRow;
  readonly list: RuleList;
  readonly messages: RuleMessages | undefined;
}): ReactElement {
  const { durationMs, error, evaluatedBy, folder, group, id, instances, lastEvaluation, name, state } = rule;
  const isEverywhere = evaluatedBy.length > 1 && evaluatedBy.length === list.schedulers.length;
  return (
    <tr>
      <td>
        <State state={state} />
      </td>
      <th scope="row" title={name}>
        <Link href={`/rules/${id}`}>{name}</Link>
      </th>
      <td className="fill dim" title={error || folder}>
        {state === 'failing' && <b className="bad">{failureOf(rule)}: </b>}
        {error || `${folder.split('/').at(-1)} › ${group}`}
      </td>
      <td className="right not-phone">
        {instances > 0 && <Link href={`/rules/${id}`}>{formatCount(instances)}</Link>}
      </td>
      <td className="right dim not-phone">
        <LastEvaluation rule={rule} at={list.at} />
      </td>
      <td className="right dim not-phone">
        {lastEvaluation === null || state === 'paused' ? '–' : formatMs(durationMs)}
      </td>
      <td className={evaluatedBy.length === 0 ? 'warn-text' : 'dim not-phone'} title={evaluatedBy.join(', ')}>
        {isEverywhere ? `all ${evaluatedBy.length}` : listed(evaluatedBy, 2) || 'no scheduler that answers'}
      </td>
      <td className="right dim not-phone">{rule.isRecording ? '–' : messagesOf(name, messages)}</td>
    </tr>
  );
}

function messagesOf(rule: string, messages: RuleMessages | undefined): string {
  const count = messages?.counts.find(([name]) => name === rule)?.[1] ?? 0;
  if (messages?.isMinimum === false) return formatCount(count);
  return count === 0 ? 'unknown' : `at least ${formatCount(count)}`;
}
