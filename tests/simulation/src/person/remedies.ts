/**
 * @module simulation/person/remedies
 *
 * Plays a world again without `resolve_delay` and `storm_digest`, and compares what the team gets.
 *
 * Every alert that is notified without the remedies is notified with them. Pagers and critical alerts are not
 * later, and the others only by the wait for a digest.
 *
 * A message is no measure if it is ahead of its regular time, which is that of a third world without escalations and
 * faults. This has two causes. The flush of an escalation also sends new alerts, and damping saves or moves escalations
 * on purpose. And a restart can shift the timer of a group in either world.
 *
 * A message is also early if a later replica has sent it although the first one was running. That replica has a timer of
 * its own, or has seen the alert begin while it waited for its turn. Both depend on which flushes had an end to send.
 */
import type { Violation } from '../checkers/checker.ts';
import { START_MS, TRAVEL_MS } from '../guarantee/expectations.ts';
import { afterCalm, contains, widened } from '../guarantee/spans.ts';
import type { Span, Story } from '../guarantee/story.ts';
import { STORM_WAIT_MS } from '../timings.ts';
import { play, type Played, type Script } from './play.ts';
import { CRITICAL, type Message } from './story.ts';

/** Packets take random times, which differ between the runs. */
const JITTER_MS = 250;

interface Late {
  readonly usual: Message;
  readonly name: string;
}

const isChat = ({ incident }: Message): boolean => incident === undefined;

const restartsIn = ({ replicas }: Story): readonly Span[] => replicas.flatMap(({ stops }) => stops);

/** Lists the alerts that the same channel does not show as firing in time in this world. */
function lateIn({ messages, script, story }: Played, without: readonly Message[]): readonly Late[] {
  const down = widened(restartsIn(story), 0, START_MS + TRAVEL_MS);
  const isLate = ({ usual, name }: Late): boolean => {
    const mayWait =
      script.timers.stormPerMinute !== undefined && isChat(usual) && !name.endsWith(`/${CRITICAL}`);
    const until = mayWait ? afterCalm(usual.at, STORM_WAIT_MS + JITTER_MS, down) : usual.at + JITTER_MS;
    const mentions = messages.filter(
      (each) =>
        each.to === 'team' &&
        isChat(each) === isChat(usual) &&
        [...each.firing, ...each.resolved].includes(name),
    );
    // After a damped flap, the last message still says that the alert fires.
    const before = mentions.filter(({ at }) => at < usual.at - JITTER_MS).slice(-1);
    const inTime = mentions.filter(({ at }) => at >= usual.at - JITTER_MS && at <= until);
    return until < story.lengthMs && ![...before, ...inTime].some(({ firing }) => firing.includes(name));
  };
  return without
    .flatMap((usual) => (usual.to === 'team' ? usual.firing.map((name) => ({ usual, name })) : []))
    .filter(isLate);
}

const hasEscalationWith = (messages: readonly Message[], { at, group }: Message): boolean =>
  messages.some(
    (each) => each.isEscalation === true && each.group === group && Math.abs(each.at - at) <= JITTER_MS,
  );

const isFromStandby = ({ story }: Played, { at, by }: Message): boolean =>
  by !== story.replicas[0]?.name &&
  !widened(restartsIn(story), 0, START_MS).some((span) => contains(span, at));

/** `excused` has the alerts that an escalation, a restart or a later replica has sent ahead of their regular time without the remedies. */
export async function compareWithoutRemedies(
  script: Script,
  seed: number,
  remedied: Played,
): Promise<{ readonly violations: readonly Violation[]; readonly excused: readonly string[] }> {
  const timers = { ...script.timers, resolveDelayMs: undefined, stormPerMinute: undefined };
  const plain = await play({ ...script, timers }, seed);
  const { messages } = plain;
  const all = lateIn(remedied, messages);
  if (all.length === 0) return { violations: [], excused: [] };
  const regular = await play(
    { ...script, faults: [], timers: { ...timers, escalateAfterMs: undefined } },
    seed,
  );
  const onTime = regular.messages.filter((each) => !isFromStandby(regular, each));
  const isEarly = ({ name, usual }: Late): boolean =>
    isFromStandby(plain, usual) ||
    (lateIn({ ...regular, messages: onTime }, [usual]).some((each) => each.name === name) &&
      (script.faults.some(({ at }) => at < usual.at) ||
        (hasEscalationWith(messages, usual) && !hasEscalationWith(remedied.messages, usual))));
  const [early, late] = [all.filter(isEarly), all.filter((each) => !isEarly(each))];
  // With faults, line 2 of the guarantee limits how late these alerts may be.
  if (script.faults.length === 0) late.push(...lateIn(remedied, onTime));
  return {
    violations: late.map(({ name, usual }) => ({
      claim: 'remedies delay no page',
      at: usual.at,
      what: `only without the remedies, the ${isChat(usual) ? 'chat' : 'pager'} has got ${name} in time`,
    })),
    excused: early.map(({ name }) => name),
  };
}
