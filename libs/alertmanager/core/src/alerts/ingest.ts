/** Receives alerts from schedulers over gRPC, and says where rules can send them. */
import { namedPolicies, type Configuration } from '@tocsin/alertmanager-config';
import {
  AlertmanagerMethods,
  type AlertBatch,
  type AlertBatchReceipt,
  type WireAlert,
} from '@tocsin/contracts';
import {
  AppError,
  bidi,
  messageOf,
  runInOrder,
  spans,
  unary,
  type Logger,
  type RpcHandler,
  type Timers,
  type Tracer,
} from '@tocsin/kernel';
import type { Instant } from '@tocsin/model';
import type { PostedAlert } from './alert-store.ts';
import { alertsPerBatchMax } from '../settings.ts';
import type { TenantAlertmanager } from '../tenant.ts';

interface Deps {
  readonly tenantOf: (tenant: string) => TenantAlertmanager;
  readonly configurationOf: (tenant: string) => Promise<Configuration>;
  readonly hasTenants: boolean;
  readonly timers: Timers;
  readonly tracer: Tracer;
  readonly logger: Logger;
  readonly onBatch: (sender: string) => void;
}

export function ingestHandlers(deps: Deps): readonly RpcHandler[] {
  return [
    bidi(AlertmanagerMethods.streamAlerts, (reply, context) => ({
      onMessage: (batch) =>
        runInOrder(deps.timers, 'intake', batch.alerts.length, () => {
          try {
            const ack = takeBatch(deps, batch);
            const capacity = deps.tenantOf(batch.tenant).alerts.writer.capacity();
            // Senders have a limited number of unacknowledged batches, so a late answer slows them down.
            if (capacity === undefined) reply.send(ack);
            else void capacity.then(() => reply.send(ack));
          } catch (error) {
            // If the batch cannot be accepted at all (still restoring, unknown tenant), the sender keeps it and
            // tries again.
            deps.logger.warn('Cannot accept a batch of alerts; its sender will try again', {
              sender: batch.sender,
              peer: context.peer,
              err: messageOf(error),
            });
            reply.cancel();
          }
        }),
      // Batches that are still waiting must be acknowledged first.
      onEnd: () => runInOrder(deps.timers, 'intake', 0, () => reply.end()),
    })),
    unary(AlertmanagerMethods.postAlerts, (batch) => takeBatch(deps, batch)),
    unary(AlertmanagerMethods.listRouting, async ({ tenant }) => {
      const { receivers, route, timeIntervals } = await deps.configurationOf(tenant);
      return {
        receivers: receivers.map(({ name }) => name),
        policies: namedPolicies(route),
        timeIntervals: timeIntervals.map(({ name }) => name),
        hasTenants: deps.hasTenants,
      };
    }),
  ];
}

function takeBatch(deps: Deps, batch: AlertBatch): AlertBatchReceipt {
  if (batch.alerts.length > alertsPerBatchMax) {
    throw new AppError(
      'limit',
      `a batch holds at most ${alertsPerBatchMax} alerts, this one has ${batch.alerts.length}`,
    );
  }
  deps.onBatch(batch.sender);
  const span = deps.tracer.start(spans.receiveAlerts, {
    parent: batch.traceparent,
    attributes: {
      'tocsin.tenant': batch.tenant,
      'tocsin.sender': batch.sender,
      'tocsin.alerts.count': batch.alerts.length,
    },
  });
  try {
    const { alerts } = deps.tenantOf(batch.tenant);
    if (batch.isBehind === true) alerts.timeouts.onSchedulerBehind();
    const rejections = alerts.receive(
      batch.alerts.map((alert) => rawAlert(alert, batch)),
      `scheduler ${batch.sender}`,
    );
    span.set({ 'tocsin.alerts.rejected': rejections.length });
    span.end();
    return { number: batch.number, rejections };
  } catch (error) {
    span.end(messageOf(error));
    throw error;
  }
}

const rawAlert = (alert: WireAlert, batch: AlertBatch): PostedAlert => ({
  labels: alert.labels.map(({ name, value }) => [name, value] as const),
  annotations: alert.annotations.map(({ name, value }) => [name, value] as const),
  startsAt: instantFrom(alert.startsAt),
  endsAt: instantFrom(alert.endsAt),
  sentAt: instantFrom(batch.sentAt),
  generatorUrl: alert.generatorUrl,
  traceparent: alert.traceparent === '' ? batch.traceparent : alert.traceparent,
});

const instantFrom = (
  wire: { readonly seconds: number; readonly nanos: number } | undefined,
): Instant | undefined =>
  wire === undefined ? undefined : { seconds: wire.seconds, nanos: wire.nanos, offsetMinutes: 0 };
