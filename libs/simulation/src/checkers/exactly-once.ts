/**
 * C2 and C6: no duplicates. The history of the sink is the notification log of an all-knowing replica. If
 * such a replica would not have sent a notification, it is a duplicate.
 *
 * Without a partition, there must be none. After a kill or a pause, one is allowed for notifications that
 * were in flight. During a partition, each side may send its own.
 */
import { decide, extensionMaxMs } from '@tocsin/alerting';
import { instantOf } from '@tocsin/model';
import type { Fault } from '../faults.ts';
import { timings } from '../timings.ts';
import type { Arrival } from '../world/sink.ts';
import { hasFiredAgainUnseen, type Checker, type Evidence, type Violation } from './checker.ts';

/** Maximum time between the flush and the arrival, including the turns of all earlier replicas. */
const DECISION_SLACK_MS = 30_000;
/** Time until a sent notification is recorded in another process. */
const IN_FLIGHT_MS = 1_000;
/** Time from the decision until the request arrives, if nothing pauses. */
const TRANSIT_MS = 50;
/** Time to reconnect to the bus and exchange entries. */
const BUS_RETURN_MS = 1_500;
/**
 * A replica that pauses for longer may be considered absent, because its last heartbeat can be half a second
 * old.
 */
const ABSENT_AFTER_MS = 1_500;
/** A notification is overdue after 4.5 seconds (ADR 104). Its wait may have begun a little before the fault. */
const OVERDUE_AFTER_MS = 4_000;
/** A lease that begins just before the limit for leases still gets this long (ADR 104). */
const LAST_LEASE_MS = 5_000;
/** After a partition, members may still act on outdated knowledge for this long. */
const HEAL_MS = 15_000;

interface Duplicate {
  readonly original: Arrival;
  readonly again: Arrival;
}

export function duplicatesIn(arrivals: readonly Arrival[]): readonly Duplicate[] {
  const last = new Map<string, Arrival>();
  const believedFiring = new Set<string>();
  const found: Duplicate[] = [];
  for (const arrival of arrivals) {
    const key = `${arrival.receiver} ${arrival.groupKey}`;
    const original = last.get(key);
    // The first end of a notified alert is news, also if messages in between have left the alert out (ADR 112).
    const ended = arrival.resolved.filter((alert) => believedFiring.delete(`${key} ${alert}`));
    for (const alert of arrival.firing) believedFiring.add(`${key} ${alert}`);
    if (original !== undefined && ended.length === 0 && !isJustified(original, arrival))
      found.push({ original, again: arrival });
    else last.set(key, arrival);
  }
  return found;
}

const isJustified = (known: Arrival, arrival: Arrival): boolean =>
  decide({
    entry: { at: instantOf(known.at), firing: known.firing, resolved: known.resolved },
    firing: new Set(arrival.firing),
    resolved: new Set(arrival.resolved),
    sendResolved: true,
    repeatIntervalMs: timings.repeatIntervalMs - DECISION_SLACK_MS,
    nowMs: arrival.at,
  }).send;

export const exactlyOnce: Checker = (evidence) =>
  duplicatesIn(evidence.universe.sink.arrivals)
    .filter((duplicate) => excuse(evidence, duplicate) === undefined)
    .map(({ original, again }): Violation => {
      const isAfterKill = evidence.faults.some(({ kind }) => kind === 'crash' || kind === 'restart');
      return {
        claim: isAfterKill ? 'C6' : 'C2',
        at: again.at,
        what:
          `${again.receiver} ${again.groupKey}: ${again.by} repeated at ${again.at} ms what ` +
          `${original.by} had sent at ${original.at} ms`,
      };
    });

/** Returns why a duplicate is acceptable, or undefined if it is a violation. */
export function excuse(evidence: Evidence, { original, again }: Duplicate): string | undefined {
  const { faults, universe } = evidence;
  if (!original.isAnswered) return 'the answer was lost';
  if (again.firing.some((alert) => hasFiredAgainUnseen(evidence, alert, original.at, again.at)))
    return 'a new episode after a silenced end';
  if (hasWaitedForAllLeases(evidence, { original, again })) return 'the limit for leases was reached';
  const viaOf = (arrival: Arrival): string =>
    universe.processes.find(({ address }) => address === arrival.via)?.name ?? '';
  const sentMeanwhile = universe.sink.arrivals.filter(
    ({ at, receiver, groupKey }) =>
      receiver === again.receiver &&
      groupKey === again.groupKey &&
      within(at, original.at - IN_FLIGHT_MS, again.at),
  );
  for (const fault of faults) {
    if (isInFlight(fault, original, viaOf(original))) return `in flight: ${fault.text}`;
    if (isInFlightWhenStarved(fault, original, viaOf(original))) return `in flight: ${fault.text}`;
    // The main thread ran, but could not ask anybody until the latest start, because its worker did not.
    if (
      fault.kind === 'starvation' &&
      fault.nodes.includes(again.by) &&
      within(again.at, fault.at + OVERDUE_AFTER_MS, fault.until + TRANSIT_MS)
    )
      return `overdue: ${fault.text}`;
    // A request that waited in a paused receivers replica is sent when that continues.
    if (
      fault.kind === 'pause' &&
      fault.nodes.includes(viaOf(again)) &&
      within(again.at, fault.until, fault.until + IN_FLIGHT_MS)
    )
      return `held up: ${fault.text}`;
    // A paused worker thread disconnects its replica like a partition.
    const isCut = fault.kind === 'partition' || fault.kind === 'stall';
    if (isCut && isBetween(fault, original, again)) return `both sides: ${fault.text}`;
    // After a partition, the newer log entry of one side hides what the other side has sent.
    const isHiding = (other: Arrival): boolean =>
      isBetween(fault, original, other) && isJustified(other, again);
    if (isCut && sentMeanwhile.some(isHiding)) return `hidden: ${fault.text}`;
    if (fault.kind === 'answers' && within(original.at, fault.at - IN_FLIGHT_MS, fault.until + IN_FLIGHT_MS))
      return `answer lost: ${fault.text}`;
    // While the bus is unreachable, each replica decides alone. Soon after, all of them know.
    if (
      fault.kind === 'bus' &&
      original.at <= fault.until &&
      within(again.at, fault.at, fault.until + BUS_RETURN_MS)
    )
      return `alone: ${fault.text}`;
    // Without messages, replicas know as little as in a partition.
    if (fault.kind === 'clog' && within(original.at, fault.at - IN_FLIGHT_MS, fault.until)) return fault.text;
  }
  return undefined;
}

/**
 * A replica whose requests hang takes the lease again and again. The next one waits only for a limited time, and then
 * sends even if an attempt is in flight that will succeed (ADR 104).
 */
function hasWaitedForAllLeases({ universe }: Evidence, { original, again }: Duplicate): boolean {
  const { alertmanagers, groupIntervalMs } = universe;
  const leasesMs = (alertmanagers.length - 1) * extensionMaxMs(groupIntervalMs, timings.peerTimeoutMs);
  if (again.by === original.by || again.at > original.answeredAt + IN_FLIGHT_MS) return false;
  const { at: arrivedAt, by, groupKey } = again;
  const events = (alertmanagers.find(({ name }) => name === by)?.events ?? []).filter(
    ({ at }) => at <= arrivedAt,
  );
  // The sink names the group of a chat message by its only alert.
  const flush = events.findLast(
    ({ event: { decision } }) =>
      decision.type === 'flush-due' && (decision.groupKey === groupKey || decision.alerts.includes(groupKey)),
  );
  const due = flush?.event.decision;
  if (flush === undefined || due?.type !== 'flush-due') return false;
  // The time counts from the flush, because the turn comes at once if the earlier replicas have given up.
  return events.some(
    ({ at, event: { decision } }) =>
      decision.type === 'waited-for-turn' &&
      decision.groupKey === due.groupKey &&
      at - flush.at >= leasesMs + LAST_LEASE_MS,
  );
}

const within = (at: number, from: number, until: number): boolean => at >= from && at <= until;

/**
 * The process that sent the notification to the sink knows the outcome. If it is a receivers replica that
 * keeps running, it tells the replica that takes over.
 */
const isInFlight = (fault: Fault, original: Arrival, via: string): boolean =>
  (fault.kind === 'crash' || fault.kind === 'pause' || fault.kind === 'stall') &&
  fault.nodes.includes(via) &&
  within(fault.at, original.at - IN_FLIGHT_MS, original.answeredAt + IN_FLIGHT_MS);

/** The pause may have begun before the request was sent, because another thread can still send it. */
const isInFlightWhenStarved = (fault: Fault, original: Arrival, via: string): boolean =>
  fault.kind === 'starvation' &&
  fault.until - fault.at >= ABSENT_AFTER_MS &&
  (fault.nodes.includes(via) || fault.nodes.includes(original.by)) &&
  fault.at <= original.answeredAt + IN_FLIGHT_MS &&
  fault.until >= original.at;

const isBetween = (fault: Fault, original: Arrival, again: Arrival): boolean =>
  fault.nodes.includes(original.by) !== fault.nodes.includes(again.by) &&
  original.at <= fault.until + HEAL_MS &&
  within(again.at, fault.at, fault.until + HEAL_MS);
