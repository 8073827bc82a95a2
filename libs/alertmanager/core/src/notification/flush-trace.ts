/**
 * @module alertmanager-core/notification/flush-trace
 *
 * Creates the spans of one flush.
 *
 * Most flushes notify nobody: nothing has changed, or another replica has sent the notification. A replica only
 * knows that after its turn. So the span of the flush is created with the first notification, and dated back.
 *
 * Its parent is the trace context of an alert that is new in two ways. The notification log must not know the
 * state of the alert yet, and the previous flush must not have had it. The log alone would add flushes to one
 * trace for as long as a destination fails. The previous flush alone is unknown after a restart or reload.
 */
import { noSpan, spans, traceIdOf, type Span, type Tracer, type WallMs } from '@tocsin/kernel';
import type { FlushAlert } from '../groups/group-rules.ts';
import type { Group } from '../groups/group.ts';
import type { DraftedNotification } from '../hooks.ts';

export class FlushTrace {
  readonly #tracer: Tracer;
  readonly #group: Group;
  readonly #startedAt: WallMs;
  readonly #flushedBefore: ReadonlySet<string> | undefined;
  #span: Span | undefined;

  constructor(tracer: Tracer, group: Group, startedAt: WallMs) {
    this.#tracer = tracer;
    this.#group = group;
    this.#startedAt = startedAt;
    this.#flushedBefore = group.flushedTraces;
    if (tracer.isOn)
      group.flushedTraces = new Set(Array.from(group.alerts.values(), (each) => each.traceparent));
  }

  /** This is empty until the first notification. */
  get traceparent(): string {
    return this.#span?.traceparent ?? '';
  }

  /** Starts the span of a notification, which the caller must end. `waitedFor` says what has delayed it. */
  startNotification(draft: DraftedNotification, waitedFor: string | undefined): Span {
    const tracer = this.#tracer;
    if (!tracer.isOn) return noSpan;
    const { traceparent: parent } = (this.#span ??= this.#startFlush(draft));
    const { context, receiver } = draft.pending;
    if (waitedFor !== undefined) {
      const attributes = { 'tocsin.wait.reason': waitedFor, 'tocsin.cluster.position': context.position };
      tracer.start(spans.wait, { parent, startedAt: this.#startedAt, attributes }).end();
    }
    return tracer.start(spans.notification, {
      parent,
      attributes: {
        'tocsin.receiver.name': receiver.groupName,
        'tocsin.integration.name': receiver.integration,
        'tocsin.integration.index': receiver.index,
        'tocsin.notification.id': draft.id,
        'tocsin.notification.reason': draft.answer.reason,
        'tocsin.alerts.firing': draft.firing.length,
        'tocsin.alerts.resolved': draft.resolved.length,
      },
    });
  }

  end(error?: string): void {
    this.#span?.end(error);
  }

  #startFlush({ alertsToSend, entry }: DraftedNotification): Span {
    const notifiedAsFiring = new Set(entry?.firing);
    const isNew = ({ alert, isResolved }: FlushAlert): boolean =>
      notifiedAsFiring.has(alert.labels.hash) === isResolved && !this.#flushedBefore?.has(alert.traceparent);
    const causes = tracesOf(alertsToSend.filter(isNew));
    // If only some of the causes were sampled, the flush must not be dropped with one of the others.
    const parent = causes.find(isSampled) ?? causes[0];
    const related = new Set([...causes, ...tracesOf(alertsToSend)]);
    const group = this.#group;
    return this.#tracer.start(spans.flush, {
      parent,
      links: [...related].filter((each) => each !== parent && isSampled(each)),
      startedAt: this.#startedAt,
      attributes: {
        'tocsin.tenant': group.tenant,
        'tocsin.group.key': group.key,
        'tocsin.route.id': group.route.id,
        'tocsin.alerts.count': alertsToSend.length,
      },
    });
  }
}

const tracesOf = (alerts: readonly FlushAlert[]): readonly string[] =>
  alerts.map(({ alert }) => alert.traceparent).filter((traceparent) => traceparent !== '');
const isSampled = (traceparent: string): boolean => traceIdOf(traceparent) !== '';
