import type { WallMs } from '@tocsin/kernel';
import type { WireAlert } from '@tocsin/contracts';
import { INHIBITS_UNTIL_ANNOTATION, instantOf, LabelSet, relabel } from '@tocsin/model';
import type { Fingerprint, RelabelRule } from '@tocsin/model';

/**
 * One version of an alert that is being sent. It is created once and shared by the queues of all
 * alertmanagers.
 */
export interface OutgoingAlert {
  /** Fingerprint of the labels that are sent. A newer version of the same alert replaces this one. */
  readonly key: Fingerprint;
  /** After this time, sending a firing alert makes no sense any more. Undefined for resolved alerts. */
  readonly expiresAt: WallMs | undefined;
  /**
   * Trace context of the evaluation that sends the alert, even if an earlier one changed its state; '' if
   * there is none.
   */
  readonly evaluation?: string;
  readonly wire: WireAlert;
}

/** The properties of an alert, for both Prometheus and Grafana rules. */
interface SentAlert {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  readonly startsAt: WallMs;
  /**
   * The time when the alert was resolved. For firing alerts, the time until which it is valid without an
   * update.
   */
  readonly endsAt: WallMs;
  readonly isResolved: boolean;
  readonly generatorUrl: string;
  /** Trace context of the evaluation that last changed its state. */
  readonly traceparent: string;
}

/** `evaluation` is the trace context of the evaluation that sends the alert. */
export function outgoingAlert(alert: SentAlert, externalLabels: LabelSet, evaluation = ''): OutgoingAlert {
  const { endsAt, generatorUrl, isResolved, startsAt, traceparent } = alert;
  // The alertmanager tells an evaluated end from a held alert by this annotation.
  const annotations = isResolved
    ? alert.annotations.filter((name) => name !== INHIBITS_UNTIL_ANNOTATION)
    : alert.annotations;
  const labels = externalLabels.size === 0 ? alert.labels : externalLabels.merge(alert.labels);
  return {
    key: labels.fingerprint,
    expiresAt: isResolved ? undefined : endsAt,
    evaluation,
    wire: {
      labels: wireLabels(labels),
      annotations: wireLabels(annotations),
      startsAt: instantOf(startsAt),
      endsAt: instantOf(endsAt),
      generatorUrl,
      traceparent,
    },
  };
}

/**
 * A firing alert is valid from the timestamp of its evaluation. If that took longer than an interval, the alert is made
 * valid for as many intervals longer. Otherwise it would time out before the next evaluation, or even before it is sent.
 */
export function extendedIfLate(
  alerts: readonly OutgoingAlert[],
  lateMs: number,
  intervalMs: number,
): readonly OutgoingAlert[] {
  if (lateMs < intervalMs) return alerts;
  return alerts.map((alert) => {
    if (alert.expiresAt === undefined) return alert;
    const expiresAt = alert.expiresAt + lateMs - (lateMs % intervalMs);
    return { ...alert, expiresAt, wire: { ...alert.wire, endsAt: instantOf(expiresAt) } };
  });
}

/** Leaves out alerts that the rules drop or that lose all labels. */
export function relabelAlerts(
  alerts: readonly OutgoingAlert[],
  rules: readonly RelabelRule[],
): readonly OutgoingAlert[] {
  if (rules.length === 0) return alerts;
  return alerts.flatMap((alert) => {
    const before = LabelSet.of(alert.wire.labels.map(({ name, value }) => [name, value]));
    const labels = relabel(before, rules);
    if (labels === before) return alert;
    if (labels === undefined || labels.size === 0) return [];
    return { ...alert, key: labels.fingerprint, wire: { ...alert.wire, labels: wireLabels(labels) } };
  });
}

const wireLabels = (labels: LabelSet): WireAlert['labels'] =>
  labels.pairs.map(([name, value]) => ({ name, value }));
