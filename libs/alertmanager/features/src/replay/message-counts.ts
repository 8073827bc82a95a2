/** Counts the messages of two replays for each receiver, and says whether any destination gets more or fewer. */
import { append, type WallMs } from '@tocsin/kernel';
import { zoneOffsetMs } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { compareDestinations, type ReplayDestination } from './destination.ts';
import type { MessageCounts, ReceiverMessages } from './report.ts';
import type { Replay, ReplayedMessage } from './result.ts';

const HOUR_MS = 3_600_000;
const OFFSET_STEP_MS = HOUR_MS / 4;

/** The messages of a replay that the report is about. */
export interface Side {
  readonly replay: Replay;
  readonly messages: readonly ReplayedMessage[];
}

/** Sleeping hours are 22:00 to 08:00. Working hours are 08:00 to 18:00 from Monday to Friday. */
export type Hours = 'night' | 'working' | 'between';

export function hoursIn(timeZone: string): (at: WallMs) => Hours {
  const offsets = new Map<number, number>();
  return (at) => {
    const step = Math.floor(at / OFFSET_STEP_MS);
    const offset = offsets.get(step) ?? zoneOffsetMs(timeZone, at);
    offsets.set(step, offset);
    const hours = Math.floor((at + offset) / HOUR_MS);
    const hour = hours % 24;
    if (hour >= 22 || hour < 8) return 'night';
    // 1 January 1970 was a Thursday.
    const daysAfterMonday = (Math.floor(hours / 24) + 3) % 7;
    return hour < 18 && daysAfterMonday < 5 ? 'working' : 'between';
  };
}

function grouped<Key>(
  { messages }: Side,
  keyOf: (message: ReplayedMessage) => Key,
): ReadonlyMap<Key, readonly ReplayedMessage[]> {
  const lists = new Map<Key, ReplayedMessage[]>();
  for (const message of messages) append(lists, keyOf(message), message);
  return lists;
}

const mayBeSame = (left: ReplayDestination, right: ReplayDestination): boolean =>
  compareDestinations(left, right) !== 'different';

export function compareMessages(
  before: Side,
  after: Side,
  timeZone: string,
): { readonly receivers: readonly ReceiverMessages[]; readonly isDifferent: boolean } {
  const hoursOf = hoursIn(timeZone);
  const countsOf = ({ replay }: Side, messages: readonly ReplayedMessage[] = []): MessageCounts => ({
    messages: messages.length,
    nightInterruptions: messages.filter(({ at, firing }) => firing.length > 0 && hoursOf(at) === 'night')
      .length,
    isUnknown:
      !replay.recording.knows.includes('acknowledgements') &&
      messages.some(({ reason }) => reason === 'escalation'),
  });

  const [left, right] = [grouped(before, (each) => each.receiver), grouped(after, (each) => each.receiver)];
  const formerNames = renamed(
    before.replay,
    after.replay,
    (former, name) => left.get(former)?.length === right.get(name)?.length,
  );
  const oldNames = new Set(formerNames.values());
  const names = new Set([
    ...right.keys(),
    ...formerNames.keys(),
    ...[...left.keys()].filter((name) => !oldNames.has(name)),
  ]);
  const receivers = [...names]
    .map((receiver): ReceiverMessages => {
      const renamedFrom = formerNames.get(receiver);
      const counts = {
        before: countsOf(before, left.get(renamedFrom ?? receiver)),
        after: countsOf(after, right.get(receiver)),
      };
      return renamedFrom === undefined ? { receiver, ...counts } : { receiver, renamedFrom, ...counts };
    })
    .filter((row) => row.before.messages + row.after.messages > 0)
    .sort(
      (a, b) =>
        changeOf(b) - changeOf(a) ||
        b.after.messages - a.after.messages ||
        compareUtf8(a.receiver, b.receiver),
    );

  const signed = [before, after].flatMap((side) =>
    [...grouped(side, (each) => each.destination)].map(([destination, messages]) => ({
      destination,
      sign: side === before ? -1 : 1,
      ...countsOf(side, messages),
    })),
  );
  const isDifferent = signed.some(({ destination }) => {
    // A masked destination may be any of several, so all of these are counted together.
    const near = signed.filter((each) => mayBeSame(each.destination, destination));
    const same = signed.filter((each) => near.some((via) => mayBeSame(each.destination, via.destination)));
    return (['messages', 'nightInterruptions'] as const).some(
      (figure) => same.reduce((sum, each) => sum + each.sign * each[figure], 0) !== 0,
    );
  });
  return { receivers, isDifferent };
}

const changeOf = ({ after, before }: ReceiverMessages): number => Math.abs(after.messages - before.messages);

/** Returns the former names of the receivers that have a new name and the same destinations. */
function renamed(
  before: Replay,
  after: Replay,
  haveSameCount: (former: string, name: string) => boolean,
): ReadonlyMap<string, string> {
  const onlyIn = (
    own: Replay,
    other: Replay,
  ): { name: string; destinations: readonly ReplayDestination[] }[] =>
    own.loaded.configuration.receivers
      .filter(({ name }) => !other.loaded.configuration.receivers.some((each) => each.name === name))
      .map(({ integrations, name }) => ({ name, destinations: integrations.map(own.loaded.destinationOf) }));
  const gone = onlyIn(before, after);
  const names = new Map<string, string>();
  for (const { destinations, name } of onlyIn(after, before)) {
    const alike = gone.filter(
      (each) =>
        each.destinations.length === destinations.length &&
        each.destinations.every((former) => destinations.some((own) => mayBeSame(former, own))),
    );
    // Several receivers can have the same destinations.
    const former = alike.find((each) => haveSameCount(each.name, name)) ?? alike[0];
    if (former === undefined) continue;
    gone.splice(gone.indexOf(former), 1);
    names.set(name, former.name);
  }
  return names;
}
