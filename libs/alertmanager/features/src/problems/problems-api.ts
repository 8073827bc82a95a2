/**
 * @module alertmanager-features/problems/problems-api
 *
 * `GET /api/v2/tocsin/problems`: what is broken, what probably caused it, and who was notified.
 */
import type { Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type {
  FoldedProblems,
  getProblems,
  Input,
  NotifiedReceiver,
  ProblemPage,
  ShownProblem,
  SilentSender,
} from '@tocsin/api';
import { silenceState } from '@tocsin/contracts';
import { areMatchersInScope, type HttpRequest, type WallMs } from '@tocsin/kernel';
import { isHeartbeat, iso, msOf, type Alert } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { alertNameOf, groupByOfKey } from '../common/problem-key.ts';
import { commonPartsOf, type Problem } from '../common/problems.ts';
import { likelyCause, mostUrgent } from './likely-cause.ts';
import { mostFrequent } from '../common/alert-tally.ts';
import { type AckSource, ackOfProblem, isUnacknowledged } from '../acks/index.ts';
import { summaryOf } from '../common/alert-query.ts';
import type { ProblemContext, ProblemFacts } from '../common/facts.ts';
import type { Call } from '../http/handle.ts';
import { rankOf, urgencyName } from '../http/urgency.ts';
import { failureStates } from './failures.ts';
import { folded } from './fold.ts';
import type { LiveView } from './live-view.ts';
import type { LiveViews } from './live-views.ts';
import { notifiedReceivers } from './notified.ts';
import { sources } from './sources.ts';
import { silentSenders } from './silent-senders.ts';
import { tilesOf } from './tiles.ts';

const FACET_VALUES_MAX = 50;

type Wanted = Input<typeof getProblems>;

const groupByOf = ({ groupBy = '', key }: Wanted): string =>
  key === undefined ? groupBy : groupByOfKey(key);

export async function problemPage(
  views: LiveViews,
  { input, request, tenant }: Omit<Call<typeof getProblems>, 'headers'>,
): Promise<ProblemPage> {
  const [view, all] = await Promise.all([
    views.of(tenant, request, groupByOf(input)),
    views.of(tenant, { ...request, query: [] }),
  ]);
  const receiversOf = notifiedReceivers(tenant, view.at);
  const { acks, factsOf } = sources.of(tenant);
  let isAnyMissing = false as boolean;
  const facts: Facts = {
    all,
    isStarting: !tenant.isGateOpen,
    silences: activeSilences(tenant, request, view.at),
    acks,
    isHeartbeat: ({ labels }) => isHeartbeat(labels, tenant.configuration.watchdogs),
    silentSenders: silentSenders(tenant, request.scope, view.at),
    newestOf: (alert) => tenant.alerts.get(alert.labels.fingerprint) ?? alert,
    ofFeatures: (context) => factsOf(tenant, context),
    receiversOf(problems) {
      const receivers = receiversOf(problems);
      isAnyMissing ||= receivers.some(({ unnotified, verdict }) => unnotified !== 0 && verdict !== 'muted');
      return receivers;
    },
  };
  const page = pageOf(view, input, facts);
  return isAnyMissing && (await failureStates.of(tenant).update()) ? pageOf(view, input, facts) : page;
}

/** What a page says besides the selected alerts. */
interface Facts extends AckSource {
  /** Everything that the caller may see. */
  readonly all: LiveView;
  readonly isStarting: boolean;
  readonly silences: number;
  readonly silentSenders: readonly SilentSender[];
  readonly isHeartbeat: (alert: Alert) => boolean;
  readonly newestOf: (alert: Alert) => Alert;
  readonly ofFeatures: (context: ProblemContext) => ProblemFacts;
  readonly receiversOf: (problems: readonly Problem<Group>[]) => readonly NotifiedReceiver[];
}

function pageOf(view: LiveView, input: Wanted, facts: Facts): ProblemPage {
  const { facets, fold, limit, offset, sort, tiles } = input;
  const rows = new Map<Problem<Group>, ShownProblem>();
  const rowOf = (problem: Problem<Group>): ShownProblem => {
    const row = rows.get(problem) ?? shown(facts, problem, view.at);
    rows.set(problem, row);
    return row;
  };
  const selected = selectedProblems(view, input);
  const [cause, urgent] = [likelyCause(facts.all.problems, view.at), mostUrgent(selected, view.at)];
  const first = selected.find((each) => each.key === cause?.problem.key) ?? urgent;
  const wanted = sorted(selected, sort, first);
  const { kept = wanted, leftOut = undefined } =
    fold > 0 && wanted.length > limit ? folded(wanted, fold, limit) : {};
  const critical = selected.filter(({ rank }) => rank === 0);
  const { active, inhibited, suppressed } = view.tally.total;
  return {
    at: iso(view.at),
    isStarting: facts.isStarting,
    counts: {
      firing: active,
      inhibited,
      silenced: suppressed - inhibited,
      silences: facts.silences,
      problems: selected.length,
      critical: critical.length,
      heartbeats: view.heartbeats.size,
      unacknowledgedCritical: critical.filter((each) => isUnacknowledged(facts, each, view.at)).length,
    },
    cause:
      cause === undefined ? null : { key: cause.problem.key, why: cause.why, problem: rowOf(cause.problem) },
    ...(urgent && { mostUrgent: rowOf(urgent) }),
    ...lastHeartbeat(facts),
    ...(facts.silentSenders.length > 0 && { silentSenders: facts.silentSenders }),
    started: view.tally.started(view.at, (severity) => rankOf(severity) === 0),
    facets: facets.map((label) => ({
      label,
      ...mostFirst(view.tally.valuesOf(label), (counts) => (input.suppressed ? counts.count : counts.active)),
    })),
    receivers: mostFirst(view.receivers, (count) => count).values,
    problems: kept.slice(offset, offset + limit).map((problem) => {
      const others = leftOut?.get(problem);
      return others === undefined ? rowOf(problem) : { ...rowOf(problem), folded: sumOf(facts, others) };
    }),
    ...(tiles === undefined ? {} : { tiles: tilesOf(facts, view.problems, tiles, view.at) }),
    next: offset + limit < kept.length ? offset + limit : null,
  };
}

function lastHeartbeat(facts: Facts): Pick<ProblemPage, 'heartbeat'> {
  let last: Alert | undefined;
  for (const member of facts.all.heartbeats) {
    const alert = facts.newestOf(member.alert);
    if (!facts.isHeartbeat(alert)) continue;
    if (last === undefined || msOf(alert.updatedAt) > msOf(last.updatedAt)) last = alert;
  }
  return last === undefined
    ? {}
    : { heartbeat: { name: alertNameOf(last.labels), receivedAt: iso(msOf(last.updatedAt)) } };
}

const sizeOf = ({ firing, members }: Problem): number => firing || members.size;

const sumOf = (facts: Facts, problems: readonly Problem<Group>[]): FoldedProblems => ({
  problems: problems.length,
  alerts: problems.reduce((sum, problem) => sum + sizeOf(problem), 0),
  inhibits: problems.reduce((sum, { inhibits }) => sum + inhibits, 0),
  receivers: facts.receiversOf(problems),
});

function selectedProblems({ problems }: LiveView, { key, suppressed }: Wanted): readonly Problem<Group>[] {
  const visible = problems.filter(({ firing }) => suppressed || firing > 0);
  return key === undefined ? visible : visible.filter((problem) => problem.key === key);
}

const placeOf = ({ labels }: Problem): string =>
  labels.values.filter((_, index) => labels.names[index] !== 'alertname').join('\0');

/** Problems that are equal in this respect stay in the order of their urgency. */
const ORDERS: Readonly<
  Record<Exclude<Wanted['sort'], 'newest' | 'labels'>, (left: Problem, right: Problem) => number>
> = {
  oldest: (left, right) => left.rank - right.rank || left.since - right.since,
  since: (left, right) => right.since - left.since,
  name: (left, right) =>
    compareUtf8(alertNameOf(left.labels).toLowerCase(), alertNameOf(right.labels).toLowerCase()),
  alerts: (left, right) => sizeOf(right) - sizeOf(left),
};

function sorted<P extends Problem>(
  problems: readonly P[],
  sort: Wanted['sort'],
  first: P | undefined,
): readonly P[] {
  if (sort === 'newest')
    return first === undefined ? problems : [first, ...problems.filter((each) => each !== first)];
  if (sort !== 'labels') return problems.toSorted(ORDERS[sort]);
  return problems
    .map((problem) => ({ problem, place: placeOf(problem) }))
    .sort((left, right) => Number(!left.place) - Number(!right.place) || compareUtf8(left.place, right.place))
    .map(({ problem }) => problem);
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

function shown(facts: Facts, problem: Problem<Group>, now: WallMs): ShownProblem {
  const { commonAnnotations, commonLabels, differing } = commonPartsOf(problem);
  const { example, key, labels, since, ...counts } = problem;
  const acknowledgement = ackOfProblem(facts, problem, now);
  const groupedBy = [...problem.routed.keys()]
    .flat()
    .flatMap(({ group: { route } }) => (route.groupBy === 'all' ? [] : [...route.groupBy]));
  const lacking = [...new Set(groupedBy)].filter(
    (name) => !example.labels.has(name) && !differing.includes(name),
  );
  return {
    key,
    labels: labels.toObject(),
    severity: counts.severity,
    urgency: urgencyName(counts.severity),
    firing: counts.firing,
    inhibited: counts.inhibited,
    silenced: counts.silenced,
    inhibits: counts.inhibits,
    since: iso(since),
    commonLabels: Object.fromEntries(commonLabels),
    commonAnnotations: Object.fromEntries(commonAnnotations),
    ...(lacking.length > 0 && { lacking }),
    differing,
    example: example.labels.fingerprint,
    summary: summaryOf(example),
    receivedAt: iso(msOf(facts.newestOf(example).updatedAt)),
    acknowledgement,
    receivers: facts.receiversOf([problem]),
    ...facts.ofFeatures({ problem, isTaken: acknowledgement?.uncovered === 0, now }),
  };
}
