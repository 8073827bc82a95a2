import { expect, it } from 'vitest';
import { occurrenceId } from './occurrences.ts';
import { windowsOf, type Schedule } from './schedule.ts';

const NIGHTLY: Schedule = {
  from: '22:00',
  to: '06:00',
  timeZone: 'Europe/Berlin',
  weekdays: [],
  daysOfMonth: [],
};
const utc = (at = 0): string => new Date(at).toISOString().slice(5, 16);

it.each<readonly [string, Partial<Schedule>, string, string]>([
  ['in the night when summer time starts', {}, '03-27T12', '03-27T21:00 03-28T04:00'],
  ['in the night after that', {}, '03-28T12', '03-28T20:00 03-29T04:00'],
  ['in the night when summer time ends', {}, '10-30T12', '10-30T20:00 10-31T05:00'],
  ['in the skipped hour', { from: '02:00', to: '03:00' }, '03-27T12', '03-28T01:00 03-28T02:00'],
  ['in the repeated hour', { from: '02:15', to: '02:45' }, '10-30T12', '10-31T00:15 10-31T01:45'],
  [
    'when midnight is skipped',
    { from: '00:00', to: '01:00', timeZone: 'America/Havana' },
    '03-13T12',
    '03-14T05:00 03-14T06:00',
  ],
  [
    'that began yesterday',
    { weekdays: ['monday'], timeZone: 'Pacific/Pago_Pago' },
    '01-12T16',
    '01-12T09:00 01-12T17:00',
  ],
  [
    'of a whole local day',
    { from: '00:00', to: '24:00', weekdays: ['sunday'], timeZone: 'Asia/Kathmandu' },
    '01-11T00',
    '01-16T18:15 01-17T18:15',
  ],
  [
    'of the second Tuesday',
    { weekdays: ['tuesday'], daysOfMonth: ['8:14'] },
    '01-20T00',
    '02-09T21:00 02-10T05:00',
  ],
  ['of the last day of February', { daysOfMonth: ['-1'] }, '02-02T00', '02-28T21:00 03-01T05:00'],
])('finds the window %s', (_, schedule, now, expected) => {
  const [next] = windowsOf({ ...NIGHTLY, ...schedule }, Date.parse(`2027-${now}:00:00Z`));
  expect(`${utc(next?.startsAt)} ${utc(next?.endsAt)}`).toBe(expected);
});

it("gives an occurrence the same ID as Python's uuid5", () => {
  expect(occurrenceId('6ba7b810-9dad-11d1-80b4-00c04fd430c8', 20_829)).toBe(
    'a3dbc2fa-8731-5140-a28e-4df072036b3b',
  );
});
