/**
 * Keeps the newest decision events in memory for `/api/v2/tocsin/events`, and writes them to the log at level
 * debug. The number of events, the number of alerts in them and the length of their texts are limited, because
 * senders determine all three.
 */
import { assert } from '@tocsin/kernel';
import type { Logger } from '@tocsin/kernel';
import { eventMatches, LazyEvent, type DecisionEvent, type EventFilter, type EventLog } from '@tocsin/model';

const eventsKeptDefault = 10_000;
/** The maximum number of events in one response. */
const eventsPerAnswerMax = 1_000;
/**
 * The maximum number of alerts in all events together. The events of a flush contain every alert of the
 * group, so huge groups need this limit in addition.
 */
const listedAlertsKeptDefault = 1_000_000;
/** The maximum length of labels, group keys and errors in all events together. Events outlive alerts and groups. */
const charsKeptMax = 8_000_000;

export function eventLog({
  logger,
  capacity = eventsKeptDefault,
  listedMax = listedAlertsKeptDefault,
}: {
  /** If undefined, events are not logged. */
  readonly logger: Logger | undefined;
  readonly capacity?: number;
  readonly listedMax?: number;
}): EventLog {
  assert(Number.isInteger(capacity) && capacity >= 1, `an event log of ${capacity} events`);
  const ring: (DecisionEvent | undefined)[] = Array.from({ length: capacity });
  let count = 0;
  const at = (sequence: number): DecisionEvent | undefined => ring[sequence % capacity];
  let first = 0;
  let listed = 0;
  let chars = 0;
  const dropOldest = (): void => {
    listed -= listedBy(at(first));
    chars -= charsOf(at(first));
    ring[first % capacity] = undefined;
    first += 1;
  };

  const positionAfter = (id: string): number | undefined => {
    for (let sequence = count - 1; sequence >= first; sequence--)
      if (at(sequence)?.id === id) return sequence + 1;
    return undefined;
  };

  return {
    emit(event) {
      if (count - first === capacity) dropOldest();
      ring[count % capacity] = event;
      count += 1;
      listed += listedBy(event);
      chars += charsOf(event);
      // The newest event is always kept, however large it is.
      while ((listed > listedMax || chars > charsKeptMax) && first < count - 1) dropOldest();
      if (logger === undefined) return;
      const { type, ...facts } = event.decision;
      logger.debug('Decision', {
        event: event.id,
        type,
        tenant: event.tenant,
        trace: event.traceId,
        ...facts,
      });
    },

    query(filter) {
      const limit = Math.min(Math.max(1, filter.limit ?? 100), eventsPerAnswerMax);
      const after =
        filter.afterId === undefined || filter.afterId === '' ? undefined : positionAfter(filter.afterId);
      const isTail = filter.afterId !== undefined && filter.afterId !== '';
      const events: DecisionEvent[] = [];
      if (isTail) {
        let sequence = after ?? first;
        for (; sequence < count && events.length < limit; sequence++) keep(events, at(sequence), filter);
        return { events, lastId: at(sequence - 1)?.id ?? '', isGap: after === undefined };
      }
      for (let sequence = count - 1; sequence >= first && events.length < limit; sequence--)
        keep(events, at(sequence), filter);
      const oldestAt = at(first)?.at;
      return {
        events: events.toReversed(),
        lastId: at(count - 1)?.id ?? '',
        isGap: false,
        ...(oldestAt === undefined ? {} : { oldestAt }),
      };
    },
  };
}

function keep(events: DecisionEvent[], event: DecisionEvent | undefined, filter: EventFilter): void {
  if (event === undefined || !eventMatches(event, filter)) return;
  const { id, at, tenant, replica, traceId, decision } = event;
  events.push({ id, at, tenant, replica, traceId, decision });
}

function listedBy(event: DecisionEvent | undefined): number {
  if (event === undefined || event instanceof LazyEvent) return 0;
  const { decision } = event;
  let listed = 0;
  if ('alerts' in decision) listed += decision.alerts.length;
  if ('firing' in decision) listed += decision.firing?.length ?? 0;
  if ('resolved' in decision) listed += decision.resolved?.length ?? 0;
  return listed;
}

function charsOf(event: DecisionEvent | undefined): number {
  if (event === undefined) return 0;
  if (event instanceof LazyEvent) return event.chars;
  const { decision } = event;
  let chars = 0;
  if ('groupKey' in decision) chars += decision.groupKey.length;
  if ('error' in decision) chars += decision.error.length;
  if ('what' in decision) chars += decision.what.length;
  return chars;
}
