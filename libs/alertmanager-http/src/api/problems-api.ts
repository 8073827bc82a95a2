/**
 * @module alertmanager-http/api/problems-api
 *
 * `GET /api/v2/tocsin/problems`: what is broken, what probably caused it, and who was notified. Everything that the
 * first view of the console shows comes from one pass over the alerts. Its result is shared by all who look at the same
 * time.
 */
import { likelyCause, ProblemCollector, timeMute, type Problem } from '@tocsin/alerting';
import { type AlertmanagerParts, type Group, type TenantAlertmanager } from '@tocsin/alertmanager-service';
import { AppError, type HttpRequest, type HttpResponse, type WallMs } from '@tocsin/kernel';
import { formatMillis, instantOf, isSameReceiver, msOf, type Alert, type ReceiverRef } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { queryAlerts } from './alert-query.ts';
import { ok } from './answer.ts';
import { all, flag, last, wholeNumber } from './query.ts';
import { inSlices } from './slices.ts';
import { rankOf, urgencyName, type Urgency } from './urgency.ts';

const MINUTE_MS = 60_000;
/** Length of the histogram of new alerts, in minutes. */
const HISTOGRAM_MINUTES = 60;
const LIMIT_MAX = 500;
const FACETS_MAX = 10;
const FACET_VALUES_MAX = 50;
/** A result is used again for at least a second, and long enough that it costs at most a tenth of the time. */
const SHARED_MS = 1_000;
const SHARED_FACTOR = 10;
const SHARED_VIEWS_MAX = 16;
/** Parameters that do not select alerts, so that requests with other values share a result. */
const VIEW_ONLY: ReadonlySet<string> = new Set(['facets', 'key', 'limit', 'offset', 'suppressed']);

/** Clients depend on these names. */
export interface ProblemPage {
  readonly at: string;
  readonly counts: {
    readonly firing: number;
    readonly inhibited: number;
    readonly silenced: number;
    /** Active silences. */
    readonly silences: number;
    readonly problems: number;
  };
  /** The likely cause of everything that fires, also if the list is filtered. */
  readonly cause: {
    readonly key: string;
    readonly why: 'inhibits-others' | 'began-first';
    readonly problem: ShownProblem;
  } | null;
  /** Alerts that began in each of the last 60 minutes, oldest first. */
  readonly started: readonly { readonly critical: number; readonly others: number }[];
  readonly facets: readonly {
    readonly label: string;
    readonly values: readonly { readonly value: string; readonly firing: number }[];
    /** Number of further values. */
    readonly more: number;
  }[];
  /** Number of firing alerts that each receiver gets, highest first. */
  readonly receivers: readonly { readonly value: string; readonly firing: number }[];
  /** The most urgent and oldest first. */
  readonly problems: readonly ShownProblem[];
  /** Pass this as `offset` to get more problems. */
  readonly next: number | null;
}

export interface ShownProblem {
  readonly key: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly severity: string;
  readonly urgency: Urgency;
  readonly firing: number;
  readonly inhibited: number;
  readonly silenced: number;
  readonly inhibits: number;
  readonly since: string;
  readonly commonLabels: Readonly<Record<string, string>>;
  readonly commonAnnotations: Readonly<Record<string, string>>;
  readonly differing: readonly string[];
  /** Fingerprint of one of its alerts, for an explanation. */
  readonly example: string;
  /** What this alert says about itself. */
  readonly summary: string;
  readonly receivers: readonly NotifiedReceiver[];
}

export interface NotifiedReceiver {
  readonly receiver: string;
  readonly integration: string;
  readonly index: number;
  /** `muted`: by a time interval. `waiting`: nothing was sent yet. */
  readonly verdict: 'notified' | 'retrying' | 'failed' | 'muted' | 'waiting';
  /** When it was last notified. */
  readonly at: string | null;
  readonly error: string;
}

interface View {
  readonly at: WallMs;
  readonly problems: readonly Problem<Group>[];
  readonly started: readonly { critical: number; others: number }[];
  readonly facets: ProblemPage['facets'];
  readonly receivers: ProblemPage['receivers'];
}

export class ProblemViews {
  readonly #parts: Pick<AlertmanagerParts, 'clock' | 'timers' | 'settings'>;
  readonly #shared = new WeakMap<
    TenantAlertmanager,
    Map<string, { readonly view: Promise<View>; until: WallMs }>
  >();

  constructor(parts: Pick<AlertmanagerParts, 'clock' | 'timers' | 'settings'>) {
    this.#parts = parts;
  }

  async page(tenant: TenantAlertmanager, request: HttpRequest): Promise<HttpResponse> {
    const limit = wholeNumber(request, 'limit', 100, LIMIT_MAX);
    const offset = wholeNumber(request, 'offset', 0, Number.MAX_SAFE_INTEGER);
    const view = await this.#view(tenant, request);
    const isAnyState = flag(request, 'suppressed', false);
    const key = last(request, 'key');
    const wanted = view.problems.filter(
      (problem) => (isAnyState || problem.firing > 0) && (key === undefined || problem.key === key),
    );
    const isSelection = request.query.some(([name]) => !VIEW_ONLY.has(name));
    const everything = isSelection
      ? await this.#view(tenant, { ...request, query: request.query.filter(([name]) => VIEW_ONLY.has(name)) })
      : view;
    const cause = likelyCause(everything.problems, ({ severity }) => rankOf(severity) === 0);
    const sum = (state: 'firing' | 'inhibited' | 'silenced'): number =>
      view.problems.reduce((total, problem) => total + problem[state], 0);
    const page: ProblemPage = {
      at: iso(view.at),
      counts: {
        firing: sum('firing'),
        inhibited: sum('inhibited'),
        silenced: sum('silenced'),
        silences: tenant.log.silences.counts(view.at).active,
        problems: wanted.length,
      },
      cause:
        cause === undefined
          ? null
          : { key: cause.problem.key, why: cause.why, problem: shown(tenant, cause.problem, view.at) },
      started: view.started,
      facets: view.facets,
      receivers: view.receivers,
      problems: wanted.slice(offset, offset + limit).map((problem) => shown(tenant, problem, view.at)),
      next: offset + limit < wanted.length ? offset + limit : null,
    };
    return ok(page);
  }

  #view(tenant: TenantAlertmanager, request: HttpRequest): Promise<View> {
    const facets = facetsOf(request);
    const key = JSON.stringify([facets, ...request.query.filter(([name]) => !VIEW_ONLY.has(name))]);
    const { clock } = this.#parts;
    let views = this.#shared.get(tenant);
    if (views === undefined) this.#shared.set(tenant, (views = new Map()));
    const known = views.get(key);
    const startedAt = clock.wall();
    if (known !== undefined && startedAt < known.until) return known.view;
    const entry = { view: this.#newView(tenant, request, facets, startedAt), until: Infinity };
    views.delete(key);
    views.set(key, entry);
    const [oldest] = views.keys();
    if (views.size > SHARED_VIEWS_MAX && oldest !== undefined) views.delete(oldest);
    const share = (): void => {
      const tookMs = clock.wall() - startedAt;
      entry.until = startedAt + Math.max(SHARED_MS, tookMs * SHARED_FACTOR);
    };
    entry.view.then(share, () => views.delete(key));
    return entry.view;
  }

  async #newView(
    tenant: TenantAlertmanager,
    request: HttpRequest,
    facetLabels: readonly string[],
    now: WallMs,
  ): Promise<View> {
    const query = queryAlerts(tenant, request, this.#parts.settings.matcherMode, now);
    const collector = new ProblemCollector<Group>(rankOf);
    const started = Array.from({ length: HISTOGRAM_MINUTES }, () => ({ critical: 0, others: 0 }));
    const counted = facetLabels.map((label) => ({ label, values: new Map<string, number>() }));
    const receivers = new Map<string, number>();
    await inSlices(query.alerts, this.#parts.timers, (alert) => {
      if (!query.isSelected(alert)) return;
      const { inhibitedBy, silencedBy } = query.statusOf(alert);
      const state = inhibitedBy.length > 0 ? 'inhibited' : silencedBy.length > 0 ? 'silenced' : 'firing';
      const groups = tenant.groupsOf(alert.labels.fingerprint);
      collector.add(alert, state, groups, inhibitedBy[0]);
      countStart(started, alert, now);
      if (state !== 'firing') return;
      for (const { label, values } of counted) {
        const value = alert.labels.get(label);
        if (value !== undefined) countOne(values, value);
      }
      for (const name of new Set(groups.map(({ route }) => route.receiver))) countOne(receivers, name);
    });
    return {
      at: now,
      problems: collector.finish((source) => tenant.groupsOf(source)),
      started,
      facets: counted.map(({ label, values }) => ({
        label,
        values: mostFirst(values),
        more: Math.max(0, values.size - FACET_VALUES_MAX),
      })),
      receivers: mostFirst(receivers),
    };
  }
}

const countOne = (counts: Map<string, number>, value: string): void =>
  void counts.set(value, (counts.get(value) ?? 0) + 1);

const mostFirst = (counts: ReadonlyMap<string, number>): ProblemPage['receivers'] =>
  [...counts]
    .sort(([a, left], [b, right]) => right - left || compareUtf8(a, b))
    .slice(0, FACET_VALUES_MAX)
    .map(([value, firing]) => ({ value, firing }));

function countStart(
  started: readonly { critical: number; others: number }[],
  alert: Alert,
  now: WallMs,
): void {
  const minutesAgo = Math.floor((now - msOf(alert.startsAt)) / MINUTE_MS);
  const minute = started[HISTOGRAM_MINUTES - 1 - minutesAgo];
  if (minute !== undefined)
    minute[rankOf(alert.labels.get('severity') ?? '') === 0 ? 'critical' : 'others']++;
}

/** Annotations that describe an alert, the shortest first. */
const SUMMARIES = ['summary', 'title', 'message', 'description'] as const;

function shown(tenant: TenantAlertmanager, problem: Problem<Group>, now: WallMs): ShownProblem {
  const { commonAnnotations, commonLabels, differing, example, groups, key, labels, since, ...counts } =
    problem;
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
    since: iso(Math.min(since, now)),
    commonLabels: Object.fromEntries(commonLabels),
    commonAnnotations: Object.fromEntries(commonAnnotations),
    differing,
    example: example.labels.fingerprint,
    summary: SUMMARIES.map((name) => example.annotations.get(name)).find(Boolean) ?? '',
    receivers: groups.flatMap((group) => receiversOf(tenant, group, example, now)),
  };
}

function receiversOf(
  tenant: TenantAlertmanager,
  { key, route }: Group,
  { labels: { hash } }: Alert,
  now: WallMs,
): readonly NotifiedReceiver[] {
  const letters = tenant.deadLetters.openOf(key);
  const isMuted = timeMute(route, tenant.intervals, now) !== undefined;
  const { integrations = [] } =
    tenant.configuration.receivers.find(({ name }) => name === route.receiver) ?? {};
  return integrations.map(({ index, integration }): NotifiedReceiver => {
    const ref: ReceiverRef = { groupName: route.receiver, integration, index };
    const entry = tenant.log.nflog.get(key, ref);
    const letter = letters.find(({ receiver }) => isSameReceiver(receiver, ref));
    const isNotified = entry?.firing.includes(hash) === true;
    const verdict = isNotified
      ? 'notified'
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

/** Reads `facets=a,b` and `facets=a&facets=b`. */
function facetsOf(request: HttpRequest): readonly string[] {
  const names = [...new Set(all(request, 'facets').flatMap((text) => text.split(',')))].filter(
    (name) => name !== '',
  );
  if (names.length <= FACETS_MAX) return names;
  throw AppError.invalid(`facets: expected at most ${FACETS_MAX} label names, found ${names.length}`);
}

const iso = (at: WallMs): string => formatMillis(instantOf(at));
