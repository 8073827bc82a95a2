import { AppError } from '@tocsin/kernel';
import { setLocalZone, UTC } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ALERTMANAGER_FUNCTIONS } from './alertmanager-functions.ts';
import { durationText } from './go-duration.ts';
import { GoTime, timeOf, TIME, ZERO_TIME } from './go-time.ts';
import { parseTemplate } from './template.ts';
import { parseTime } from './time-parse.ts';
import { loadZone } from './time-zones.ts';
import type { Value } from './values.ts';

const at = (iso: string, nanos = 0): GoTime =>
  timeOf({ seconds: Date.parse(iso) / 1000, nanos, offsetMinutes: 0 });
const render = (text: string, data: Value): string =>
  parseTemplate('', text, ALERTMANAGER_FUNCTIONS).execute(data, { now: Date.parse('2026-11-22T12:00:00Z') });

test.each([
  ['Mon Jan _2 15:04:05 MST 2006', 'Thu Mar  5 09:08:07 UTC 2026'],
  ['Monday, 02-Jan-06 3:04PM', 'Thursday, 05-Mar-26 9:08AM'],
  ['2006-01-02T15:04:05.000Z07:00', '2026-03-05T09:08:07.012Z'],
  ['05.999999999 .999 ,000000', '07.012 .012 ,012000'],
  ['002 __2 20060102150405', '064  64 20260305090807'],
  ['January Janet Jan2 Mondays Mon', 'March Janet Mar5 Thursdays Thu'],
  ['-07 -0700 -07:00 Z0700', '+00 +0000 +00:00 Z'],
  ['no layout', 'no layout'],
])('layout %j formats the time as %j', (layout, expected) => {
  expect(at('2026-03-05T09:08:07Z', 12_000_000).format(layout)).toBe(expected);
});

test.each([
  ['Europe/Berlin', '2026-07-01T12:00:00Z', '14:00:00 CEST +0200'],
  ['Europe/Berlin', '2026-01-01T12:00:00Z', '13:00:00 CET +0100'],
  ['Europe/London', '2026-07-01T12:00:00Z', '13:00:00 BST +0100'],
  ['America/New_York', '2026-07-01T12:00:00Z', '08:00:00 EDT -0400'],
  ['Asia/Kolkata', '2026-07-01T12:00:00Z', '17:30:00 IST +0530'],
  ['Asia/Tokyo', '2026-07-01T12:00:00Z', '21:00:00 JST +0900'],
  ['Australia/Sydney', '2026-01-01T12:00:00Z', '23:00:00 AEDT +1100'],
  ['America/Sao_Paulo', '2026-07-01T12:00:00Z', '09:00:00 -03 -0300'],
  ['Asia/Kathmandu', '2026-07-01T12:00:00Z', '17:45:00 +0545 +0545'],
  ['UTC', '2026-07-01T12:00:00Z', '12:00:00 UTC +0000'],
])('in %s, %s is %s', (zone, iso, expected) => {
  expect(render(`{{ date "15:04:05 MST -0700" (tz "${zone}" .) }}`, at(iso))).toBe(expected);
});

test('an unknown zone is an error', () => {
  for (const zone of ['Nope/Zone', '+01:00', '../etc', '']) {
    const text = `{{ tz "${zone}" . }}`;
    if (zone === '') expect(render(text, ZERO_TIME)).toBe('0001-01-01 00:00:00 +0000 UTC');
    else expect(() => render(text, ZERO_TIME)).toThrow(`unknown time zone ${zone}`);
  }
});

describe('methods', () => {
  test.each([
    ['{{ .AddDate 0 1 10 }}', '2027-01-07 10:20:30.5 +0000 UTC'],
    ['{{ .AddDate 0 3 1 }}', '2027-03-01 10:20:30.5 +0000 UTC'],
    [
      '{{ .Year }} {{ .Month }} {{ printf "%d" .Month }} {{ .Day }} {{ .YearDay }}',
      '2026 November 11 28 332',
    ],
    [
      '{{ .Weekday }} {{ .Hour }} {{ .Minute }} {{ .Second }} {{ .Nanosecond }}',
      'Saturday 10 20 30 500000000',
    ],
    ['{{ .Unix }} {{ .UnixMilli }} {{ .UnixNano }}', '1795861230 1795861230500 1795861230500000000'],
    ['{{ .Truncate 3600000000000 }}', '2026-11-28 10:00:00 +0000 UTC'],
    ['{{ .Round 1000000000 }}', '2026-11-28 10:20:31 +0000 UTC'],
    ['{{ .IsZero }} {{ .Before . }} {{ .Equal . }} {{ eq . . }} {{ .Compare . }}', 'false false true true 0'],
    ['{{ (.Sub (.Add -90500000000)) }} {{ .Location }}', '1m30.5s UTC'],
    ['{{ toJson . }}', '"2026-11-28T10:20:30.5Z"'],
    ['{{ since . }} {{ (since .).Hours }}', '-142h20m30.5s -142.34180555555557'],
  ])('%s gives %s', (text, expected) => {
    expect(render(text, at('2026-11-28T10:20:30Z', 500_000_000))).toBe(expected);
  });

  test('an offset without a name is shown twice, and kept in JSON', () => {
    const time = timeOf({ seconds: 0, nanos: 0, offsetMinutes: 330 });
    expect(render('{{ . }} {{ toJson . }}', time)).toBe(
      '1970-01-01 05:30:00 +0530 +0530 "1970-01-01T05:30:00+05:30"',
    );
  });
});

test.each([
  [0n, '0s'],
  [1n, '1ns'],
  [1500n, '1.5µs'],
  [1_500_000n, '1.5ms'],
  [90_500_000_000n, '1m30.5s'],
  [15_599_876_543_211n, '4h19m59.876543211s'],
  [-3_600_000_000_000n, '-1h0m0s'],
])('a duration of %d ns prints as %s', (nanos, expected) => {
  expect(durationText(nanos)).toBe(expected);
});

test('a time in a complete layout can be parsed to the same instant', () => {
  const layout = '2006-01-02T15:04:05.999999999Z07:00';
  const zones = fc.constantFrom('UTC', 'Europe/Berlin', 'Asia/Kolkata', 'America/St_Johns');
  const seconds = fc.integer({ min: -2_000_000_000, max: 32_000_000_000 });
  fc.assert(
    fc.property(seconds, fc.integer({ min: 0, max: 999_999_999 }), zones, (epoch, nanos, zone) => {
      const time = new GoTime(BigInt(epoch) * 1_000_000_000n + BigInt(nanos), loadZone(zone));
      // Before standard time, offsets could include seconds, which this layout cannot represent.
      fc.pre(time.state.offset % 60 === 0);
      expect(parseTime(layout, time.format(layout))).toMatchObject({ seconds: epoch, nanosecond: nanos });
    }),
  );
});

test('parsing a time with any layout gives a time or an AppError', () => {
  const part = fc.constantFrom(
    '2006',
    '01',
    'Jan',
    'January',
    'Mon',
    '_2',
    '15',
    '3',
    'PM',
    '05',
    '.000',
    'MST',
    '-0700',
    'Z07:00',
    '002',
    ' ',
    '2026',
    'x',
    '31',
    'May',
  );
  const text = fc.array(part, { maxLength: 8 }).map((parts) => parts.join(''));
  fc.assert(
    fc.property(text, text, (layout, value) => {
      try {
        expect(Number.isFinite(parseTime(layout, value).seconds)).toBe(true);
      } catch (thrown) {
        expect(thrown).toBeInstanceOf(AppError);
      }
    }),
  );
});

test('the zero time is the first instant of the year 1', () => {
  expect(render('{{ . }} {{ .IsZero }}', ZERO_TIME)).toBe('0001-01-01 00:00:00 +0000 UTC true');
  expect(ZERO_TIME.type).toBe(TIME);
});

test.each([
  ['{{ . }}', '2026-07-01 10:00:00 +0000 UTC'],
  ['{{ .Local }} {{ .Local.Location }}', '2026-07-01 12:00:00 +0200 CEST Europe/Berlin'],
  ['{{ . | tz "Local" | date "15:04 MST" }}', '12:00 CEST'],
  ['{{ now }}', '2026-11-22 13:00:00 +0100 CET'],
])('with a local time zone, %s gives %s', (text, expected) => {
  setLocalZone(loadZone('Europe/Berlin'));
  onTestFinished(() => setLocalZone(UTC));
  expect(render(text, at('2026-07-01T10:00:00Z'))).toBe(expected);
});
