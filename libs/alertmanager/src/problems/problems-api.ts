/**
 * @module alertmanager/problems/problems-api
 *
 * `GET /api/v2/tocsin/problems`: what is broken, what probably caused it, and who was notified.
 */
import {
  commonPartsOf,
  isUnconfirmedEntry,
  mostFrequent,
  type likelyCause,
  silenceState,
  timeMute,
  type Problem,
  type ProblemMember,
} from '@tocsin/alerting';
import type { Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type {
  FoldedProblems,
  getProblems,
  Input,
  NotifiedReceiver,
  ProblemPage,
  ShownProblem,
} from '@tocsin/api';
import { areMatchersInScope, type HttpRequest, type WallMs } from '@tocsin/kernel';
import { formatMillis, instantOf, isSameReceiver, msOf, type Alert, type ReceiverRef } from '@tocsin/model';
import type { AckSource } from '../acks/per-problem.ts';
import { ackOfProblem, isUnacknowledged } from '../acks/problem-acks.ts';
import { acksOf } from '../acks/tenant-acks.ts';
import { summaryOf } from '../api-v2/alert-query.ts';
import { deadLettersOf } from '../dead-letters/dead-letters.ts';
import type { Call } from '../http/handle.ts';
import { rankOf, urgencyName } from '../http/urgency.ts';
import { folded } from './fold.ts';
import type { LiveView } from './live-view.ts';
import type { LiveViews } from './live-views.ts';
import { tilesOf } from './tiles.ts';

const FACET_VALUES_MAX = 50;

type Wanted = Input<typeof getProblems>;

export async function problemPage(
  views: LiveViews,
  { input, request, tenant }: Omit<Call<typeof getProblems>, 'headers'>,
): Promise<ProblemPage> {
  const [view, { cause, heartbeats }] = await Promise.all([
    views.of(tenant, request),
    views.of(tenant, { ...request, query: [] }),
  ]);
  return pageOf(view, input, {
    cause,
    heartbeats,
    isStarting: !tenant.isGateOpen,
    silences: activeSilences(tenant, request, view.at),
    acks: acksOf(tenant),
    newestOf: (alert) => tenant.alerts.get(alert.labels.fingerprint) ?? alert,
    hasFailed: ({ key }) => deadLettersOf(tenant).openOf(key).length > 0,
    receiversOf: (group, alert) => receiversOf(tenant, group, alert, view.at),
  });
}

type AnyGroup = Pick<Group, 'labels'>;

export interface ProblemView<G extends AnyGroup> extends Pick<LiveView, 'at' | 'tally' | 'receivers'> {
  readonly problems: readonly Problem<G>[];
}

/** What a page says besides the selected alerts. Less of this is known about a Prometheus Alertmanager. */
interface Facts<G extends AnyGroup> extends AckSource {
  readonly cause: ReturnType<typeof likelyCause<Problem<G>>>;
  readonly heartbeats: Iterable<ProblemMember>;
  readonly isStarting: boolean;
  readonly silences: number;
  readonly newestOf: (alert: Alert) => Alert;
  readonly hasFailed: (group: G) => boolean;
  readonly receiversOf: (group: G, alert: Alert) => readonly NotifiedReceiver[];
}

export function pageOf<G extends AnyGroup>(
  view: ProblemView<G>,
  input: Wanted,
  facts: Facts<G>,
): ProblemPage {
  const { facets, fold, limit, offset, tiles } = input;
  const { cause } = facts;
  const wanted = wantedProblems(view, input);
  const { kept = wanted, leftOut = undefined } =
    fold > 0 && wanted.length > limit ? folded(wanted, fold, limit) : {};
  const { active, inhibited, suppressed } = view.tally.total;
  return {
    at: iso(view.at),
    isStarting: facts.isStarting,
    counts: {
      firing: active,
      inhibited,
      silenced: suppressed - inhibited,
      silences: facts.silences,
      problems: wanted.length,
      critical: wanted.findLastIndex(({ rank }) => rank === 0) + 1,
      unacknowledgedCritical: wanted.filter(
        (each) => each.rank === 0 && isUnacknowledged(facts, each, view.at),
      ).length,
    },
    cause:
      cause === undefined
        ? null
        : { key: cause.problem.key, why: cause.why, problem: shown(facts, cause.problem, view.at) },
    ...lastHeartbeat(facts),
    started: view.tally.started(view.at, (severity) => rankOf(severity) === 0),
    facets: facets.map((label) => ({
      label,
      ...mostFirst(view.tally.valuesOf(label), (counts) => counts.active),
    })),
    receivers: mostFirst(view.receivers, (count) => count).values,
    problems: kept.slice(offset, offset + limit).map((problem) => {
      const row = shown(facts, problem, view.at);
      const others = leftOut?.get(problem);
      return others === undefined ? row : { ...row, folded: sumOf(facts, others) };
    }),
    ...(tiles === undefined ? {} : { tiles: tilesOf(facts, view.problems, tiles, view.at) }),
    next: offset + limit < kept.length ? offset + limit : null,
  };
}

function lastHeartbeat<G extends AnyGroup>(facts: Facts<G>): Pick<ProblemPage, 'heartbeat'> {
  let last: Alert | undefined;
  for (const member of facts.heartbeats) {
    const alert = facts.newestOf(member.alert);
    if (last === undefined || msOf(alert.updatedAt) > msOf(last.updatedAt)) last = alert;
  }
  return last === undefined
    ? {}
    : { heartbeat: { name: last.labels.get('alertname') ?? '', receivedAt: iso(msOf(last.updatedAt)) } };
}

function sumOf<G extends AnyGroup>(facts: Facts<G>, problems: readonly Problem<G>[]): FoldedProblems {
  const failed = problems.find(({ groups }) => groups.some(facts.hasFailed));
  return {
    problems: problems.length,
    alerts: problems.reduce((sum, { firing, members }) => sum + (firing || members.size), 0),
    inhibits: problems.reduce((sum, { inhibits }) => sum + inhibits, 0),
    receivers: failed?.groups.flatMap((group) => facts.receiversOf(group, failed.example)) ?? [],
  };
}

function wantedProblems<G extends AnyGroup>(
  { problems }: ProblemView<G>,
  { key, sort, suppressed }: Wanted,
): readonly Problem<G>[] {
  const wanted = problems.filter(
    (problem) => (suppressed || problem.firing > 0) && (key === undefined || problem.key === key),
  );
  return sort === 'newest' ? wanted.toReversed().sort((left, right) => left.rank - right.rank) : wanted;
}

const activeSilences = ({ log }: TenantAlertmanager, { scope }: HttpRequest, now: WallMs): number =>
  [...log.silences.entries()].filter(
    (silence) => silenceState(silence, now) === 'active' && areMatchersInScope(scope, silence.matcherSets),
  ).length;

function mostFirst<T>(
  counts: ReadonlyMap<string, T>,
  firingOf: (counts: T) => number,
): Omit<ProblemPage['facets'][number], 'label'> {
  const { more, values } = mostFrequent(counts, firingOf, FACET_VALUES_MAX);
  return { values: values.map(([value, each]) => ({ value, firing: firingOf(each) })), more };
}

function shown<G extends AnyGroup>(facts: Facts<G>, problem: Problem<G>, now: WallMs): ShownProblem {
  const { commonAnnotations, commonLabels, differing } = commonPartsOf(problem);
  const { example, groups, key, labels, since, ...counts } = problem;
  return {
    key,
    labels: Object.fromEntries(labels.pairs),
    severity: counts.severity,
    urgency: urgencyName(counts.severity),
    firing: counts.firing,
    inhibited: counts.inhibited,
    silenced: counts.silenced,
    inhibits: counts.inhibits,
    // An alert that was posted with an end but without a start begins at its end, as in Alertmanager.
    since: iso(since > now ? Math.min(now, msOf(example.updatedAt)) : since),
    commonLabels: Object.fromEntries(commonLabels),
    commonAnnotations: Object.fromEntries(commonAnnotations),
    differing,
    example: example.labels.fingerprint,
    summary: summaryOf(example),
    receivedAt: iso(msOf(facts.newestOf(example).updatedAt)),
    acknowledgement: ackOfProblem(facts, problem, now),
    receivers: groups.flatMap((group) => facts.receiversOf(group, example)),
  };
}

function receiversOf(
  tenant: TenantAlertmanager,
  { key, route }: Group,
  { labels: { hash } }: Alert,
  now: WallMs,
): readonly NotifiedReceiver[] {
  const letters = deadLettersOf(tenant).openOf(key);
  const isMuted = timeMute(route, tenant.running.intervals, now) !== undefined;
  const { integrations = [] } =
    tenant.configuration.receivers.find(({ name }) => name === route.receiver) ?? {};
  return integrations.map(({ index, integration }): NotifiedReceiver => {
    const ref: ReceiverRef = { groupName: route.receiver, integration, index };
    const entry = tenant.log.nflog.get(key, ref);
    const letter = letters.find(({ receiver }) => isSameReceiver(receiver, ref));
    const isNotified = entry?.firing.includes(hash) === true;
    const verdict = isNotified
      ? isUnconfirmedEntry(entry)
        ? 'unconfirmed'
        : 'notified'
      : letter !== undefined
        ? letter.state === 'refused'
          ? 'failed'
          : 'retrying'
        : isMuted
          ? 'muted'
          : 'waiting';
    return {
      receiver: route.receiver,
      integration,
      index,
      verdict,
      at: entry === undefined ? null : iso(msOf(entry.at)),
      error: isNotified ? '' : (letter?.error ?? ''),
    };
  });
}

const iso = (at: WallMs): string => formatMillis(instantOf(at));
