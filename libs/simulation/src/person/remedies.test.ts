/** Plays the same world with and without `resolve_delay` and `storm_digest`, and compares what people get. */
import { seededRandom } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { withStorms } from '../scenarios/person.ts';
import { STORM_WAIT_MS } from '../timings.ts';
import { withoutRealWorld } from '../world/real-world.ts';
import { play, type Script } from './play.ts';
import { CAUSE, CRITICAL, type Message } from './story.ts';

/** Packets take random times, which differ between the two runs. */
const JITTER_MS = 250;

const isChat = ({ incident }: Message): boolean => incident === undefined;

async function messagesOf(script: Script, seed: number): Promise<readonly Message[]> {
  const { messages } = await withoutRealWorld(() => play(script, seed));
  return messages.filter(({ to }) => to === 'team');
}

/** Lists the alerts of a message that the same channel does not show as firing in time, with the remedies on. */
function lateIn(remedied: readonly Message[], usual: Message): readonly string[] {
  return usual.firing.flatMap((name) => {
    const mayWait = isChat(usual) && !name.endsWith(`/${CRITICAL}`);
    const until = usual.at + JITTER_MS + (mayWait ? STORM_WAIT_MS : 0);
    const mentions = remedied.filter(
      (each) => isChat(each) === isChat(usual) && [...each.firing, ...each.resolved].includes(name),
    );
    // After a damped flap, the last message still says that the alert fires.
    const before = mentions.filter(({ at }) => at < usual.at - JITTER_MS).slice(-1);
    const inTime = mentions.filter(({ at }) => at >= usual.at - JITTER_MS && at <= until);
    if ([...before, ...inTime].some(({ firing }) => firing.includes(name))) return [];
    return [`${name} in the ${isChat(usual) ? 'chat' : 'pager'} at ${usual.at} ms`];
  });
}

it.each([2])(
  'names every alert and delays no critical one with both remedies, seed %i',
  async (seed) => {
    const world = withStorms(seededRandom(`remedies ${seed}`));
    // An alert that is suppressed while it waits is left out on purpose.
    const problems = world.problems.filter(({ group }) => group !== CAUSE);
    const script = { ...world, problems, mutes: [], lengthMs: 600_000 };
    // An escalation adds a flush, which sends new alerts before `group_interval`. Damping moves it on purpose.
    const timers = { ...script.timers, escalateAfterMs: undefined };
    const off = { ...timers, stormPerMinute: undefined };
    const on = { ...timers, resolveDelayMs: 120_000 };
    const usual = await messagesOf({ ...script, timers: off }, seed);
    const remedied = await messagesOf({ ...script, timers: on }, seed);

    const due = usual.filter(({ at }) => at < script.lengthMs - STORM_WAIT_MS - JITTER_MS);
    expect(due.flatMap((message) => lateIn(remedied, message))).toEqual([]);
    expect(due.some(({ firing }) => firing.some((name) => name.endsWith(`/${CRITICAL}`)))).toBe(true);
    // Both remedies had an effect: pagers get fewer ends, and a digest is about several groups at once.
    const ends = (all: readonly Message[]): number =>
      all.filter((each) => !isChat(each) && each.resolved.length > 0).length;
    expect(ends(remedied)).toBeLessThan(ends(usual));
    const chatTimes = remedied.filter(isChat).map(({ at }) => at);
    expect(chatTimes.some((at, index) => chatTimes[index + 3] === at)).toBe(true);
  },
  120_000,
);
