/** `GET /api/v2/tocsin/notifications/counts`: how many messages people got in each hour. */
import type { PeerRequests, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { getMessagesByHour, MessagesByHour } from '@tocsin/api';
import { plainMatcher } from '@tocsin/contracts';
import { isInScope, nextSlice, unexpected, type PlainMatcher, type WallMs } from '@tocsin/kernel';
import { createMatcher, iso, type Fingerprint } from '@tocsin/model';
import type { Call } from '../http/handle.ts';
import { callOthers, type PeerMethod } from '../http/peers.ts';
import { parseFilter, withinWork } from '../http/query.ts';
import { histories, type Ledger } from './ledger.ts';
import { ownEpisodes, periodOf, type Period } from './own-episodes.ts';

const HOUR_MS = 3_600_000;
const HOURS_MAX = 32 * 24;
const PORTION = 2_000;
const ATTEMPTS_MAX = 100_000;
/** The message about the end of an alert is seldom later than this. */
const END_NOTIFIED_MS = 24 * HOUR_MS;

interface Question extends Period {
  /** A message counts if one of its alerts matches all matchers of one list. Null counts all messages. */
  readonly selection: readonly (readonly PlainMatcher[])[] | null;
}

interface Counts {
  readonly hours: readonly number[];
  /** Earlier messages were not read. */
  readonly countedFrom: WallMs;
}

/** Each replica counts the attempts in its own store. */
export const ownMessagesByHour: PeerMethod<Ledger, Question, Counts> = {
  name: 'messages-by-hour',
  async answer(tenant, question, ledger) {
    const { from } = question;
    const selected = await selectedAlerts(tenant, question);
    const hours = Array.from({ length: Math.floor((question.to - from) / HOUR_MS) + 1 }, () => 0);
    let to = question.to;
    for (let read = 0; read < ATTEMPTS_MAX; read += PORTION) {
      const portion = await ledger.search('attempts', { tenant: tenant.tenant, from, to, limit: PORTION });
      // A full portion may end among the attempts of one millisecond, which the next portion reads again.
      const oldest = portion[PORTION - 1]?.at;
      const rest = oldest !== undefined && portion[0]?.at === oldest ? oldest - 1 : oldest;
      for (const { at, digestOf = 1, fingerprints, isRepeat, status } of portion) {
        if (status !== 'delivered' || isRepeat === true || at === rest) continue;
        if (selected !== undefined && !fingerprints.some((each) => selected.alerts.has(each))) continue;
        const hour = Math.floor((at - from) / HOUR_MS);
        // A digest is recorded once for each of its notifications.
        hours[hour] = (hours[hour] ?? 0) + 1 / digestOf;
      }
      if (rest === undefined) return { hours, countedFrom: selected?.knownFrom ?? from };
      to = rest;
      await nextSlice(tenant.parts.timers, 'history');
    }
    return { hours, countedFrom: Math.max(to + 1, selected?.knownFrom ?? from) };
  },
};

/** The ledger has only the fingerprints of alerts. */
async function selectedAlerts(
  tenant: TenantAlertmanager,
  { from, selection, to }: Question,
): Promise<{ readonly alerts: ReadonlySet<Fingerprint>; readonly knownFrom: WallMs } | undefined> {
  if (selection === null) return undefined;
  const scope = selection.map((list) =>
    withinWork(list.map(({ name, type, value }) => createMatcher(name, type, value))),
  );
  const { episodes, unreadBefore = from } = await ownEpisodes(tenant, {
    from: from - END_NOTIFIED_MS,
    to,
    fingerprint: undefined,
    matchers: scope.length === 1 ? scope.flat() : [],
    isWanted: (labels) => isInScope(scope, labels),
  });
  const cutAt = (await histories.of(tenant)?.episodes.cutAfter(from)) ?? from;
  const alerts = new Set(episodes.map(({ fingerprint }) => fingerprint));
  return { alerts, knownFrom: Math.max(from, unreadBefore, cutAt) };
}

export async function messagesByHour(
  peers: PeerRequests,
  ledger: Ledger,
  { input, request: { scope }, tenant }: Call<typeof getMessagesByHour>,
): Promise<MessagesByHour> {
  const { clock, isStoreShared, settings } = tenant.parts;
  const period = periodOf(input, clock.wall());
  if (period.to - period.from > HOURS_MAX * HOUR_MS)
    throw unexpected('from', `a time at most 32 days before ${iso(period.to)}`, iso(period.from));
  const filter = parseFilter(input.filter, settings.matcherMode);
  const selection =
    scope === undefined && filter.length === 0
      ? null
      : (scope ?? [[]]).map((list) => [...list, ...filter].map(plainMatcher));
  const question = { ...period, selection };
  const [own, others] = await Promise.all([
    ownMessagesByHour.answer(tenant, question, ledger),
    isStoreShared === true
      ? { answers: [], missing: [] }
      : callOthers(peers, tenant.tenant, ownMessagesByHour, question),
  ]);
  const all = [own, ...others.answers];
  const countedFrom = Math.max(...all.map((each) => each.countedFrom));
  return {
    // A part of a digest is a message, and the sum of all its parts must not become two.
    hours: own.hours.map((_, hour) =>
      Math.max(0, Math.ceil(all.reduce((sum, { hours }) => sum + (hours[hour] ?? 0), -1e-6))),
    ),
    ...(countedFrom > period.from && { incompleteBefore: iso(countedFrom) }),
    missingReplicas: others.missing,
  };
}
