/**
 * What the model of the person does not ask, and a move could break:
 *
 *   C21  Without faults, no message arrives twice. Silences are obeyed, unless they were made during a partition that
 *        still lasts, or a cell has neither the database nor a copy from the owner. When the faults are over, the move
 *        finishes, and only the chosen cell has the tenant.
 */
import { splitSpans, TRAVEL_MS } from '../person/expectations.ts';
import type { Played, Script } from '../person/play.ts';
import { contains } from '../person/spans.ts';
import type { Message } from '../person/story.ts';
import { ownersIn } from '../world/operator.ts';
import type { Violation } from './checker.ts';

/** A stand-in has read the database again this long after an outage. */
const REREAD_MS = 20_000;

export function* moved({ faults, moves, timers, topology }: Script, played: Played): Iterable<Violation> {
  const { messages, operator, silenced, story, universe } = played;
  if (moves === undefined) return;
  const outages = faults
    .filter(({ kind }) => kind === 'database')
    .map(({ at, until }) => ({ from: at, until: until + REREAD_MS }));
  const last = new Map<string, Message>();
  for (const message of messages) {
    const { at, content, firing, group, incident, to } = message;
    if (incident !== undefined || to === 'heartbeat') continue;
    const before = last.get(`${to} ${group}`);
    last.set(`${to} ${group}`, message);
    if (
      faults.length === 0 &&
      before?.content === content &&
      at - before.at < timers.repeatIntervalMs - TRAVEL_MS
    )
      yield { claim: 'C21', at, what: `${to} got the message about ${group} from ${before.at} ms again` };
    const silence = silenced.find(
      ({ from, of, until }) =>
        from + TRAVEL_MS < at &&
        at < until &&
        firing.some((name) => name.endsWith(`/${of}`)) &&
        // A silence that was made on one side of a partition does not reach the other side (ADR 128).
        !splitSpans(story.partitions).some((span) => contains(span, from) && contains(span, at)),
    );
    // A cell that has never reached the owner can only read its silences from the database (ADR 181).
    const isUnreadable = (madeAt: number): boolean =>
      message.isWithoutState === true &&
      (!topology.isStoreShared || outages.some((span) => contains(span, madeAt) || contains(span, at)));
    if (silence !== undefined && !isUnreadable(silence.from))
      yield {
        claim: 'C21',
        at,
        what: `${to} was notified of ${silence.of}, silenced since ${silence.from} ms`,
      };
  }
  const wanted = moves.wishes.at(-1)?.to;
  const owners = [...new Set(ownersIn(universe).map(({ cell }) => cell))].join();
  if (operator?.progress?.isDone !== true || owners !== wanted)
    yield {
      claim: 'C21',
      at: story.lengthMs,
      what: `the move to ${wanted} has not finished; the owners are ${owners}: ${JSON.stringify(operator?.progress)}`,
    };
}
