/**
 * @module alertmanager-service/dead-letters/resend
 *
 * A dead letter is a copy of an old message. If that copy were sent, people would read an outdated state, and the next
 * flush would notify them again. So a resend first flushes the groups that still have its alerts, which sends the
 * newest state and logs it. Only alerts that have ended without anybody being notified are then taken from the letter
 * (replay.ts).
 *
 * Why: docs/adr/0121-a-resend-is-a-flush.md
 */
import { isListed, leaseKey, type IntegrationConfig } from '@tocsin/alerting';
import type { NotifiedAlert, NotifyOutcome } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import {
  compareInstants,
  instantOf,
  isResolvedAt,
  isSameReceiver,
  type Alert,
  type Fingerprint,
  type ReceiverRef,
} from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { Dispatcher, Group } from '../dispatcher.ts';
import type { NotifyDeps } from '../notification/notify.ts';
import { labelSetOf, type Letter } from './dead-letter.ts';
import { replay } from './replay.ts';

/** Clients depend on these names (docs/reference/dead-letters.md). */
export interface ResendOutcome {
  /** `skipped`: nothing had to be sent. The letter is obsolete, unless the status is `failed`. */
  readonly status: 'delivered' | 'skipped' | 'failed';
  /** HTTP status, or 0. */
  readonly statusCode: number;
  readonly error: string;
}

interface Deps extends NotifyDeps {
  readonly dispatcher: Dispatcher;
  readonly alertOf: (fingerprint: Fingerprint) => Alert | undefined;
  readonly isGateOpen: () => boolean;
}

/** Calls for the same letter must not overlap on one replica. */
export async function resend(
  deps: Deps,
  letter: Letter,
  integration: IntegrationConfig,
): Promise<ResendOutcome> {
  // An alert that this replica lacks would be reported as resolved.
  if (!deps.isGateOpen() || deps.mayLackAlerts())
    return failed('this replica does not have all alerts; try again later, or ask another replica');
  const loggedAs = letter.loggedAs ?? letter.receiver;
  const flushed = await Promise.all(
    groupsOf(deps, letter).map((group) =>
      deps.resendFlushes.flush(deps.dispatcher, group, leaseKey(deps.tenant, group.key, loggedAs)),
    ),
  );
  const outcomes = flushed.filter((outcome) => outcome !== undefined);
  const missed = outcomes.every(isDelivered) ? missedAlerts(deps, letter) : [];
  try {
    const replayed = missed.length === 0 ? undefined : await replay(deps, letter, integration, missed);
    if (replayed !== undefined) outcomes.push(replayed);
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    return failed(cause.message);
  }
  const outcome = outcomes.find((each) => !isDelivered(each)) ?? outcomes[0];
  if (outcome === undefined) return { status: 'skipped', statusCode: 0, error: '' };
  const { error, statusCode } = outcome;
  return { status: isDelivered(outcome) ? 'delivered' : 'failed', statusCode, error };
}

const isDelivered = ({ status }: NotifyOutcome): boolean => status === 'delivered';
const failed = (error: string): ResendOutcome => ({ status: 'failed', statusCode: 0, error });

/** The repair may have changed the routes, and with them the key of the group. */
function groupsOf({ dispatcher }: Deps, letter: Letter): readonly Group[] {
  const { alertsLeftOut, groupKey, payload, receiver, routeId, state } = letter;
  if (state === 'ended') return [];
  const groups = new Set(
    payload.alerts.flatMap((alert) => dispatcher.groupsOf(labelSetOf(alert.labels).fingerprint)),
  );
  const own = alertsLeftOut > 0 ? dispatcher.findGroup(routeId, groupKey) : undefined;
  if (own !== undefined) groups.add(own);
  return [...groups].filter(({ key, route }) => key === groupKey || route.receiver === receiver.groupName);
}

/** Returns the alerts of the letter that no flush will report any more, as resolved. */
function missedAlerts({ alertOf, clock, log }: Deps, letter: Letter): readonly NotifiedAlert[] {
  const { against, groupKey, loggedAs, news, payload, receiver, sendResolved, state } = letter;
  const now = clock.wall();
  const entry = state === 'ended' ? undefined : log.nflog.get(groupKey, loggedAs ?? receiver);
  const isLater = entry !== undefined && (against === undefined || compareInstants(entry.at, against) > 0);
  return payload.alerts.flatMap((shown) => {
    const { fingerprint, hash } = labelSetOf(shown.labels);
    const alert = alertOf(fingerprint);
    // An alert that fires, even in a later episode, must never be shown as resolved.
    if (alert !== undefined && !isResolvedAt(alert, now)) return [];
    // Replicas of older releases pass a letter on without its news.
    if (news.length > 0 && !news.includes(hash)) return [];
    if (isLater && (isListed(entry.firing, hash) || (sendResolved && isListed(entry.resolved, hash))))
      return [];
    const { seconds, nanos } = shown.endsAt ?? alert?.endsAt ?? instantOf(now);
    return [{ ...shown, endsAt: { seconds, nanos } }];
  });
}

/**
 * Several letters may be versions of one notification, from different flushes or replicas. Returns the largest that
 * contains all alerts of `letter`, with the newest text of each alert, and the letters that it makes obsolete.
 * `ofGroup` are letters with the same group key.
 */
export function withOtherVersions(
  letter: Letter,
  ofGroup: readonly Letter[],
): { readonly combined: Letter; readonly versions: readonly Letter[] } {
  const loggedAs = (each: Letter): ReceiverRef => each.loggedAs ?? each.receiver;
  const candidates = [letter, ...ofGroup.filter(({ id }) => id !== letter.id)]
    .filter((each) => isSameReceiver(loggedAs(each), loggedAs(letter)))
    .sort((left, right) => left.lastAt - right.lastAt || compareUtf8(left.id, right.id))
    .map((each) => ({
      each,
      alerts: new Map(each.payload.alerts.map((alert) => [labelSetOf(alert.labels).hash, alert])),
    }));
  type Candidate = (typeof candidates)[number];
  const contains = (whole: Candidate, part: Candidate): boolean =>
    [...part.alerts.keys()].every((hash) => whole.alerts.has(hash));
  const own = candidates.find(({ each }) => each === letter) as Candidate;
  const largest = candidates
    .filter((other) => contains(other, own))
    .reduce((best, other) => (other.alerts.size >= best.alerts.size ? other : best));
  const contained = candidates.filter((other) => contains(largest, other));
  const versions = contained.map(({ each }) => each);
  const combined: Letter = {
    ...largest.each,
    state: versions.find(({ state }) => state !== 'ended')?.state ?? 'ended',
    lastAt: Math.max(...versions.map(({ lastAt }) => lastAt)),
    news: [...new Set(versions.flatMap(({ news }) => news))],
    payload: {
      ...largest.each.payload,
      alerts: [...new Map(contained.flatMap(({ alerts }) => [...alerts])).values()],
    },
  };
  return { combined, versions };
}
