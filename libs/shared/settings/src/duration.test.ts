import { AppError } from '@tocsin/kernel';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  formatDuration,
  MAX_DURATION_MS,
  parseDuration,
  parseGoDurationMs,
  parsePrometheusDurationMs,
} from './duration.ts';

describe('durations of configuration files', () => {
  it.each([
    ['0', 0],
    ['5d', 432_000_000],
    ['1w2d', 777_600_000],
    ['1h30m', 5_400_000],
    ['250ms', 250],
    ['1y', 31_536_000_000],
  ])('reads %s', (text, ms) => expect(parseDuration(text)).toBe(ms));

  it.each(['', '1', '1.5h', '30m1h', '-5m', '1us', '5m ', '300y'])('rejects %j', (text) =>
    expect(parsePrometheusDurationMs(text)).toBeUndefined(),
  );

  it('are the same after formatting and parsing, for every value that peers support', () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: MAX_DURATION_MS }), (ms) => {
        expect(parseDuration(formatDuration(ms))).toBe(ms);
      }),
    );
  });

  it('use years and weeks only if there is no rest, and days otherwise', () => {
    expect(formatDuration(7 * 86_400_000)).toBe('1w');
    expect(formatDuration(9 * 86_400_000)).toBe('9d');
    expect(formatDuration(-90_000)).toBe('-1m30s');
    expect(formatDuration(0)).toBe('0s');
  });

  it('are rejected above 2^63-1 nanoseconds, whatever their parts are', () => {
    expect(() => parseDuration('292y52w')).toThrow('duration out of range');
    expect(() => parseDuration(`${'9'.repeat(30)}s`)).toThrow('duration out of range');
    expect(() => parseDuration('')).toThrow('empty duration string');
  });

  it('reject any other text with an AppError', () => {
    const parts = fc.constantFrom('0', '1', '59', '007', 'us', 'ms', 's', 'm', 'd', 'y', '.', '-', ' ');
    const durationLike = fc.array(parts, { maxLength: 8 }).map((each) => each.join(''));
    fc.assert(
      fc.property(fc.oneof(fc.string(), durationLike), (text) => {
        try {
          parseDuration(text);
        } catch (thrown) {
          expect(thrown).toBeInstanceOf(AppError);
        }
      }),
    );
  });
});

describe('durations of flags', () => {
  it.each([
    ['0', 0],
    ['15s', 15_000],
    ['1h30m', 5_400_000],
    ['1h15m30.918s', 4_530_918],
    ['1.001s', 1_001],
    ['1.5h', 5_400_000],
    ['.5s', 500],
    ['1.s', 1_000],
    ['200us', 0.2],
    ['200\u00b5s', 0.2],
    ['200\u03bcs', 0.2],
    ['100ns', 0.0001],
    ['-1m', -60_000],
    ['+2s', 2_000],
    ['1s1h', 3_601_000],
  ])('reads %s', (text, ms) => expect(parseGoDurationMs(text)).toBe(ms));

  it.each(['', '5', '1d', '1 h', 's', '1x', '--1s', '.s', '9999999999h', '1h '])('rejects %j', (text) =>
    expect(parseGoDurationMs(text)).toBeUndefined(),
  );
});
