/**
 * @module alertmanager-features/receiver-checks/canaries
 *
 * Implements `canary: 6h` of a receiver: it gets a test message in this interval. Canaries use the same path
 * as all notifications, with turns, leases and the notification log, so that the cluster sends one and not
 * one for each replica. The log also shows when a receiver last worked.
 */
import type { Configuration, ReceiverConfig } from '@tocsin/alertmanager-config';
import {
  every,
  FlushTrace,
  type FlushAlert,
  type AlertmanagerParts,
  type CancelSignal,
  type FlushContext,
  type Group,
  type Notifier,
  type ReplicatedLog,
} from '@tocsin/alertmanager-core';
import { AppError, messageOf, type WallMs } from '@tocsin/kernel';
import { addMs, instantOf, LabelSet, msOf, zeroInstant, type Tenant } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { canaryMetrics as metrics } from './canary-metrics.ts';

/** Interval for checking which canaries are due. */
const CHECK_MS = 15_000;
/** Interval after a failure, unless canaries are sent more often anyway. */
const RETRY_MS = 300_000;

interface Deps extends AlertmanagerParts {
  readonly tenant: Tenant;
  readonly log: ReplicatedLog;
  readonly notifier: Notifier;
  /** Raised at reload and shutdown. */
  readonly stop: CancelSignal;
  readonly onError: (error: unknown) => void;
}

interface Canary {
  readonly receiver: ReceiverConfig;
  readonly integration: IntegrationConfig;
  readonly group: Group;
  isUnderWay: boolean;
  notBefore: WallMs;
}

/** To be called when notifications may be sent. Canaries end when `stop` is raised. */
export function startCanaries(deps: Deps, configuration: Configuration): void {
  const canaries = configuration.receivers.flatMap((receiver) =>
    receiver.canaryMs === undefined
      ? []
      : receiver.integrations.map((integration): Canary => {
          const group = groupOf(deps, configuration, receiver, receiver.canaryMs ?? 0);
          return { receiver, integration, group, isUnderWay: false, notBefore: 0 };
        }),
  );
  if (canaries.length === 0) return;
  const check = (): void => {
    for (const canary of canaries) {
      const at = deliveredAt(deps, canary);
      deps.meter.set(metrics.deliveredAt, at / 1000, labelsOf(canary));
      const now = deps.clock.wall();
      const isDue = now - at > canary.group.route.repeatIntervalMs && now >= canary.notBefore;
      if (isDue && !canary.isUnderWay) send(deps, canary, now).catch(deps.onError);
    }
  };
  check();
  const cancel = every(deps.timers, CHECK_MS, check);
  deps.stop.onRaise(() => {
    cancel();
    for (const canary of canaries) deps.meter.remove(metrics.deliveredAt, labelsOf(canary));
  });
}

const labelsOf = ({
  group,
  receiver,
  integration,
}: Canary): Readonly<Record<(typeof metrics.deliveredAt.labels)[number], string>> => ({
  tenant: group.tenant,
  receiver: receiver.name,
  integration: integration.integration,
  index: String(integration.index),
});

/** Returns 0 if no delivery is known within twice the interval. */
function deliveredAt({ clock, log }: Deps, { receiver, integration, group }: Canary): WallMs {
  const { index } = integration;
  const entry = log.nflog.get(group.key, {
    groupName: receiver.name,
    integration: integration.integration,
    index,
  });
  const at = entry === undefined ? 0 : msOf(entry.at);
  // An expired entry stays in the log until the next maintenance.
  return clock.wall() - at > 2 * group.route.repeatIntervalMs ? 0 : at;
}

async function send(deps: Deps, canary: Canary, now: WallMs): Promise<void> {
  const { receiver, integration, group } = canary;
  canary.isUnderWay = true;
  canary.notBefore = now + group.route.groupIntervalMs;
  const trace = new FlushTrace(deps.tracer, group, now);
  try {
    await deps.notifier.notify(contextOf(deps, group, trace, now), receiver, integration);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    deps.logger.debug('Gave up a canary', { receiver: receiver.name, err: messageOf(error) });
  } finally {
    trace.end();
    canary.isUnderWay = false;
    const at = deliveredAt(deps, canary);
    if (deps.stop.reason === undefined) deps.meter.set(metrics.deliveredAt, at / 1000, labelsOf(canary));
  }
}

function groupOf(
  { tenant }: Deps,
  { route }: Configuration,
  { name }: ReceiverConfig,
  canaryMs: number,
): Group {
  return {
    id: 'canary',
    tenant,
    route: {
      ...route,
      id: 'canary',
      key: 'canary',
      receiver: name,
      groupIntervalMs: Math.min(RETRY_MS, canaryMs),
      repeatIntervalMs: canaryMs,
      labels: new Map(),
      routes: [],
    },
    labels: LabelSet.of([['alertname', 'ReceiverCanary']]),
    key: 'canary',
    alerts: new Map(),
    order: undefined,
    mutedBy: [],
    flushes: 0,
    lastFlushAt: undefined,
    nextFlushAt: 0,
    dueAt: undefined,
    flushingSince: undefined,
    isGone: false,
  };
}

function contextOf(deps: Deps, group: Group, trace: FlushTrace, now: WallMs): FlushContext {
  const startsAt = instantOf(now);
  const alert: FlushAlert = {
    isResolved: false,
    endsAt: zeroInstant,
    alert: {
      labels: LabelSet.of([
        ['alertname', 'ReceiverCanary'],
        ['receiver', group.route.receiver],
      ]),
      annotations: LabelSet.of([['summary', 'This receiver works']]),
      startsAt,
      endsAt: addMs(startsAt, group.route.repeatIntervalMs),
      isTimeout: false,
      updatedAt: startsAt,
      generatorUrl: '',
      traceparent: '',
    },
  };
  let deadline = now + group.route.groupIntervalMs;
  return {
    group,
    now,
    flushedAt: deps.clock.mono(),
    dueAt: now,
    wasDue: () => false,
    position: deps.cluster.view().position,
    peers: deps.cluster.view().members.length - 1,
    deadline: () => deadline,
    allowUntil: (at) => (deadline = Math.max(deadline, at)),
    prolong: () => undefined,
    signal: deps.stop,
    trace,
    snapshot: [alert],
    alertsDue: () => ({ unsuppressed: [alert], suppressed: [] }),
    alertsNow: () => ({ unsuppressed: [alert], suppressed: [] }),
    isTest: true,
    notice: 'This is a canary: it is sent regularly to show that this receiver works. Nothing is wrong.',
  };
}
