/**
 * Reads a file of the time zone database (TZif, RFC 8536). `Intl` needs the name of a zone, and a file that is mounted
 * into a container as /etc/localtime has none: Node.js takes it for UTC.
 */
import { civilOf, daysInMonth, secondsOf, type Zone, type ZoneState } from '@tocsin/model';

const HEADER_BYTES = 44;
const DAY = 86_400;

/** Throws if the bytes are no such file of version 2 (from the year 2005) or later. */
export function zoneOfFile(name: string, file: Buffer): Zone {
  if (!/^TZif[2-9]/.test(file.toString('latin1', 0, 5))) throw new Error('not a time zone file');
  // The data is there twice, first with times of 4 bytes.
  const { changeCount, end, start, stateCount } = blockAt(file, blockAt(file, 0, 4).end, 8);
  const statesAt = start + 9 * changeCount;
  const stateOf = (index: number): ZoneState => {
    const nameAt = statesAt + 6 * stateCount + file.readUInt8(statesAt + 6 * index + 5);
    const abbreviation = file.toString('latin1', nameAt, file.indexOf(0, nameAt));
    return { abbreviation, offset: file.readInt32BE(statesAt + 6 * index) };
  };
  const changes = Array.from({ length: changeCount }, (_, index) => ({
    at: Number(file.readBigInt64BE(start + 8 * index)),
    state: stateOf(file.readUInt8(start + 8 * changeCount + index)),
  }));
  const first = stateOf(0);
  const lastChangeAt = changes.at(-1)?.at ?? -Infinity;
  const later = yearlyRule(file.toString('latin1', end).trim());
  return {
    name,
    at: (seconds) =>
      later !== undefined && seconds >= lastChangeAt
        ? later(seconds)
        : (changes.findLast(({ at }) => at <= seconds)?.state ?? first),
  };
}

function blockAt(file: Buffer, at: number, timeBytes: number) {
  const count = (index: number): number => file.readUInt32BE(at + 20 + 4 * index);
  const [leapCount, changeCount, stateCount] = [count(2), count(3), count(4)];
  const start = at + HEADER_BYTES;
  const lists = changeCount * (timeBytes + 1) + stateCount * 6 + leapCount * (timeBytes + 4);
  return { changeCount, stateCount, start, end: start + lists + count(0) + count(1) + count(5) };
}

const STATE = String.raw`(?:<([^>]+)>|([A-Za-z]+))([-+]?[\d:]+)?`;
const CHANGE = String.raw`M(\d+)\.(\d)\.(\d)(?:/([-+]?[\d:]+))?`;

/**
 * Reads the rule for all years after the listed changes, like `CET-1CEST,M3.5.0,M10.5.0/3`. Returns undefined without
 * summer time, and for dates in other forms, which no zone uses.
 */
function yearlyRule(text: string): Zone['at'] | undefined {
  const parts = new RegExp(`^${STATE}${STATE},${CHANGE},${CHANGE}$`).exec(text);
  if (parts === null) return undefined;
  // These offsets count to the west.
  const stateAt = (index: number, byDefault: number): ZoneState => {
    const [quoted, plain = '', west] = parts.slice(index);
    return { abbreviation: quoted ?? plain, offset: west === undefined ? byDefault : 0 - secondsIn(west) };
  };
  const standard = stateAt(1, 0);
  const summer = stateAt(4, standard.offset + 3600);
  return (seconds) => {
    const { year } = civilOf(seconds, 0);
    const from = changeIn(year, parts.slice(7)) - standard.offset;
    const to = changeIn(year, parts.slice(11)) - summer.offset;
    const isSummer = from < to ? seconds >= from && seconds < to : seconds >= from || seconds < to;
    return isSummer ? summer : standard;
  };
}

/** Returns the local time of a change in seconds. Week 5 is the last week of the month, and weekday 0 is Sunday. */
function changeIn(year: number, [month, week, weekday, time = '2']: readonly (string | undefined)[]): number {
  const start = secondsOf(year, Number(month), 1, 0, 0, 0);
  const days = ((Number(weekday) - civilOf(start, 0).weekday + 7) % 7) + 7 * (Number(week) - 1);
  return start + (days < daysInMonth(year, Number(month)) ? days : days - 7) * DAY + secondsIn(time);
}

/** Parses `2`, `-3:30` and `2:45:00`. */
function secondsIn(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.split(':').map((part) => Math.abs(Number(part)));
  return (text.startsWith('-') ? -1 : 1) * (hours * 3600 + minutes * 60 + seconds);
}
