import { traceIdOf, uuidV4, type Clock, type Random } from '@tocsin/kernel';
import { LazyEvent, type Decision, type EventSink, type Tenant } from '@tocsin/model';

/**
 * Records a decision as an event. To be called by the code that made it. A function is called when the event
 * is read, which may be much later, so it must only use values that never change.
 */
export type Emit = (tenant: Tenant, decision: Decision | (() => Decision), traceparent?: string) => void;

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
  return (tenant, decision, traceparent = '') => {
    const id = `${run}-${++count}`;
    const at = deps.clock.wall();
    const traceId = traceIdOf(traceparent);
    deps.sink.emit(
      typeof decision === 'function'
        ? new LazyEvent({ id, at, tenant, replica, traceId }, decision)
        : { id, at, tenant, replica, traceId, decision },
    );
  };
}
