import { traceIdOf, uuidV4, type Clock, type Random } from '@tocsin/kernel';
import { LazyEvent, type Decision, type EventSink, type LabelSet, type Tenant } from '@tocsin/model';
import { charsOfLabels } from './memory/alert-memory.ts';

/**
 * Records a decision as an event. To be called by the code that made it. A function is called when the event
 * is read, which may be much later, so it must only use values that never change. It should hold on to nothing large
 * but the `labels` of its alert, whose size is counted.
 */
export type Emit = (
  tenant: Tenant,
  decision: Decision | (() => Decision),
  traceparent?: string,
  labels?: LabelSet,
) => void;

export function emitter(deps: {
  readonly clock: Clock;
  readonly random: Random;
  readonly sink: EventSink;
  readonly replica: string;
}): Emit {
  // A random number for this run and a counter make each ID unique.
  const run = uuidV4(deps.random);
  const { replica } = deps;
  let count = 0;
  return (tenant, decision, traceparent = '', labels) => {
    const id = `${run}-${++count}`;
    const at = deps.clock.wall();
    const traceId = traceIdOf(traceparent);
    deps.sink.emit(
      typeof decision === 'function'
        ? new LazyEvent(
            { id, at, tenant, replica, traceId },
            decision,
            labels === undefined ? 0 : charsOfLabels(labels),
          )
        : { id, at, tenant, replica, traceId, decision },
    );
  };
}
