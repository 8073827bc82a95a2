/**
 * What the model of the person does not ask, and a move could break:
 *
 *   C20  Without faults, no message arrives twice. Unless a cell is unreachable, silences are obeyed. When the faults
 *        are over, the move finishes, and only the chosen cell has the tenant.
 */
import { TRAVEL_MS } from '../person/expectations.ts';
import type { Played, Script } from '../person/play.ts';
import type { Message } from '../person/story.ts';
import { ownersIn } from '../world/operator.ts';
import type { Violation } from './checker.ts';

export function* moved({ faults, moves, timers }: Script, played: Played): Iterable<Violation> {
  const { messages, operator, silenced, story, universe } = played;
  if (moves === undefined) return;
  // A cell that stands in for a dead one may not know its silences (ADR 181).
  const isConnected = story.partitions.length === 0 && (story.replicas > 2 || story.restarts.length === 0);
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
      yield { claim: 'C20', at, what: `${to} got the message about ${group} from ${before.at} ms again` };
    const silence = silenced.find(
      ({ from, of, until }) =>
        from + TRAVEL_MS < at && at < until && firing.some((name) => name.endsWith(`/${of}`)),
    );
    if (silence !== undefined && isConnected)
      yield {
        claim: 'C20',
        at,
        what: `${to} was notified of ${silence.of}, silenced since ${silence.from} ms`,
      };
  }
  const wanted = moves.wishes.at(-1)?.to;
  const owners = [...new Set(ownersIn(universe).map(({ cell }) => cell))].join();
  if (operator?.progress?.isDone !== true || owners !== wanted)
    yield {
      claim: 'C20',
      at: story.lengthMs,
      what: `the move to ${wanted} has not finished; the owners are ${owners}: ${JSON.stringify(operator?.progress)}`,
    };
}
