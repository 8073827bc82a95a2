/**
 * @module alertmanager-features/problems/likely-cause
 *
 * Chooses the problem that people should look at first. It is called the likely cause only with evidence from the
 * current incident, because a wrong hint costs more time than none.
 */
import type { WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import { alertNameOf } from '../common/problem-key.ts';
import type { Problem } from '../common/problems.ts';

/** Alerts that begin within this time may belong to the same incident. */
const INCIDENT_MS = 3_600_000;
/** A cause begins this long before its first consequence. */
const CAUSE_LEAD_MS = { min: 120_000, max: 900_000 };
/** People have lived with an older problem, unless it is critical. */
const NEW_MS = 24 * 3_600_000;

interface LikelyCause<P> {
  readonly problem: P;
  readonly why: 'inhibits-others' | 'began-first';
}

/** `problems` must be in the order of `ProblemIndex`. Returns undefined if nothing fires. */
export const mostUrgent = <P extends Problem>(problems: readonly P[], now: WallMs): P | undefined =>
  problems.find(({ firing, rank, since }) => firing > 0 && (rank === 0 || now - since < NEW_MS)) ??
  problems.find(({ firing }) => firing > 0);

/** Returns undefined if nothing points to a cause. */
export function likelyCause<P extends Problem>(
  problems: readonly P[],
  now: WallMs,
): LikelyCause<P> | undefined {
  const urgent = mostUrgent(problems, now);
  if (urgent === undefined) return undefined;
  const beganAt = urgent.since - INCIDENT_MS;
  const incident = problems.filter(
    ({ firing, rank, since }) => firing > 0 && rank === urgent.rank && since >= beganAt,
  );
  const inhibiting = incident
    .filter(({ inhibits }) => inhibits > 0)
    .sort((left, right) => right.inhibits - left.inhibits || left.since - right.since)
    .find((problem) => inhibitsOthers(problem, beganAt));
  if (inhibiting !== undefined) return { problem: inhibiting, why: 'inhibits-others' };
  const first = incident.at(-1);
  return first?.rank === 0 && precedesOthers(first, incident)
    ? { problem: first, why: 'began-first' }
    : undefined;
}

/** A critical alert that hides its own warning explains nothing. */
const inhibitsOthers = ({ inhibitions, labels }: Problem, beganAt: WallMs): boolean =>
  inhibitions.some(({ source, targets }) => {
    const since = msOf(source.startsAt);
    if (since < beganAt) return false;
    for (const { alert } of targets)
      if (
        alertNameOf(alert.labels) !== alertNameOf(labels) &&
        Math.abs(msOf(alert.startsAt) - since) <= INCIDENT_MS
      )
        return true;
    return false;
  });

function precedesOthers({ labels, since }: Problem, incident: readonly Problem[]): boolean {
  const next = incident
    .filter((each) => alertNameOf(each.labels) !== alertNameOf(labels))
    .reduce((first, { firstSince }) => Math.min(first, firstSince), Infinity);
  return next - since >= CAUSE_LEAD_MS.min && next - since <= CAUSE_LEAD_MS.max;
}
