/**
 * C13: coordination may delay a notification, but never prevent it (docs/design/who-sends.md). If a
 * replica flushes a firing alert that people do not know of, a notification about its group arrives by the
 * latest start of that replica. This also holds if the alert ends in the meantime.
 *
 * The checker does not ask the replicas what they wait for. It computes the limit from the faults.
 */
import { extensionMaxMs, turnDelayMs } from '@tocsin/alerting';
import type { FaultKind } from '../faults.ts';
import { STORM_WAIT_MS, timings } from '../timings.ts';
import type { Trouble } from '../workload.ts';
import type { Process } from '../world/process.ts';
import type { Checker, Evidence, Violation } from './checker.ts';

/** The documented allowance. It is repeated here, so that a longer one in the product fails. */
const ALLOWANCE_MS = 4_500;
/** Time from the start of a notification until its request has arrived. */
const REQUEST_MS = 1_500;
/**
 * A process can be paused at the end of each wait: for its turn, for both parts of the allowance, for a secret
 * file, and for its request.
 */
const PAUSES_MAX = 5;

/** These faults end a flush, or keep it from its destination. */
const EXCUSES: ReadonlySet<FaultKind> = new Set<FaultKind>(['crash', 'restart', 'reload', 'unreachable']);
const PAUSES: ReadonlySet<FaultKind> = new Set<FaultKind>(['pause', 'stall', 'starvation']);

export const latestStart: Checker = (evidence) =>
  evidence.universe.alertmanagers.flatMap((replica) =>
    replica.isForeign ? [] : [...lateFlushes(evidence, replica)],
  );

function* lateFlushes(evidence: Evidence, replica: Process): Iterable<Violation> {
  const { universe, troubles, lengthMs } = evidence;
  /** A group may still hold the end of an earlier problem, so the replica must have heard of the current one. */
  const heardOf = new Set<Trouble>();
  for (const { at, event } of replica.events) {
    const { decision } = event;
    if (decision.type === 'alert-received' && Date.parse(decision.endsAt) > event.at)
      for (const each of troubles)
        if (each.fingerprint === decision.fingerprint && each.from <= at) heardOf.add(each);
    if (decision.type !== 'flush-due') continue;
    const { alerts, groupKey } = decision;
    const due = [...heardOf].find((each) => alerts.includes(each.fingerprint) && isDue(evidence, each, at));
    if (due === undefined) continue;
    const first = universe.sink.arrivals.find(
      (each) => each.at >= at && (each.groupKey === groupKey || each.firing.includes(due.fingerprint)),
    );
    const until = first?.at ?? lengthMs;
    const digestMs = universe.hasStormDigest && due.severity !== 'page' ? STORM_WAIT_MS : 0;
    const limitMs = limitOf(evidence, replica, at, until) + digestMs;
    if (until - at <= limitMs || isExcused(evidence, replica, at, at + limitMs)) continue;
    const arrived = first === undefined ? 'never' : `after ${until - at} ms`;
    const what = `${replica.name} flushed ${groupKey} at ${at} ms; the notification was due within ${limitMs} ms and arrived ${arrived}`;
    yield { claim: 'C13', at: at + limitMs, what };
  }
}

/** Whether the alert fires, is not silenced, and is news to people. */
function isDue({ universe, silences }: Evidence, trouble: Trouble, at: number): boolean {
  const { fingerprint, instance, from, until } = trouble;
  if (at >= until || silences.some((each) => each.instance === instance)) return false;
  const last = universe.sink.arrivals.findLast(
    (each) => each.at < at && (each.firing.includes(fingerprint) || each.resolved.includes(fingerprint)),
  );
  return last === undefined || (last.at < from && !last.firing.includes(fingerprint));
}

function limitOf(evidence: Evidence, replica: Process, from: number, until: number): number {
  const { universe, faults } = evidence;
  const { alertmanagers, groupIntervalMs } = universe;
  const position = alertmanagers.findIndex((each) => each === replica);
  let limitMs = turnDelayMs(position, timings.peerTimeoutMs) + ALLOWANCE_MS + REQUEST_MS;
  for (const process of [...alertmanagers, ...universe.receivers]) {
    const pauseMs = longestPause(evidence, process, from, until);
    // Another replica may hold the lease for as long as it needs itself.
    if (pauseMs > 0) limitMs += PAUSES_MAX * pauseMs + (process === replica ? 0 : ALLOWANCE_MS);
  }
  const isSlow = faults.some((each) => each.kind === 'sink' && each.at <= until && each.until >= from);
  return limitMs + (isSlow ? extensionMaxMs(groupIntervalMs, timings.peerTimeoutMs) : 0);
}

function longestPause({ faults }: Evidence, process: Process, from: number, until: number): number {
  const planned = faults.filter(({ kind, nodes }) => PAUSES.has(kind) && nodes.includes(process.name));
  return [...planned, ...process.cpu.throttled]
    .filter((pause) => pause.at <= until && pause.until >= from)
    .reduce((longest, pause) => Math.max(longest, pause.until - pause.at), 0);
}

/** A circuit breaker stays open for a while, and a restarted receivers replica has to be found again. */
const AFTER_EFFECTS_MS = 100_000;

const isExcused = ({ faults, universe }: Evidence, replica: Process, from: number, until: number): boolean =>
  faults.some(({ kind, nodes, at, until: end }) => {
    if (!EXCUSES.has(kind) || at > until) return false;
    const isDestination =
      kind === 'unreachable' || universe.receivers.some(({ name }) => nodes.includes(name));
    return isDestination ? end + AFTER_EFFECTS_MS >= from : nodes.includes(replica.name) && end >= from;
  });
