import { routeOf } from '@tocsin/alertmanager-config/testing';
import { NOON } from '@tocsin/contracts/testing';
import { InvariantError } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { muteEnd, MuteHistory, timeMute } from './mute.ts';

const intervals = new Map(
  [
    { name: 'now', contains: (at: number) => at === NOON },
    { name: 'always', contains: () => true },
    { name: 'never', contains: () => false },
  ].map((interval) => [interval.name, interval]),
);
const muteOf = (active: readonly string[], mute: readonly string[]): unknown =>
  timeMute(routeOf('{}', { activeTimeIntervals: active, muteTimeIntervals: mute }), intervals, NOON);

describe('timeMute', () => {
  it('does not mute a route without intervals', () => {
    expect(muteOf([], [])).toBeUndefined();
  });
  it('mutes outside all active intervals and names every one of them', () => {
    expect(muteOf(['never', 'never'], ['now'])).toEqual({ by: ['never'], isOutsideActive: true });
  });
  it('does not mute inside one of the active intervals', () => {
    expect(muteOf(['never', 'now'], ['never'])).toBeUndefined();
  });
  it('mutes inside mute intervals and names each of them once', () => {
    expect(muteOf(['always'], ['now', 'never', 'always', 'now'])).toEqual({
      by: ['now', 'always'],
      isOutsideActive: false,
    });
  });
  it('treats an unknown interval name as a bug, since the configuration check rejects it', () => {
    expect(() => muteOf([], ['gone'])).toThrow(InvariantError);
  });
});

describe('the end of a mute', () => {
  const MINUTE = 60_000;
  const night = { name: 'night', contains: (at: number) => at >= NOON && at < NOON + 10 * MINUTE };
  const route = routeOf('{}', { muteTimeIntervals: ['night'] });
  const known = new Map([['night', night]]);

  it('is found if it comes soon enough', () => {
    expect(muteEnd(route, known, NOON + 1, NOON + 11 * MINUTE)).toBe(NOON + 10 * MINUTE);
    expect(muteEnd(route, known, NOON + 1, NOON + 10 * MINUTE)).toBeUndefined();
    expect(muteEnd(route, known, NOON - 1, NOON + 11 * MINUTE)).toBeUndefined();
  });

  it('is remembered, and found whenever the route was checked before', () => {
    const history = new MuteHistory();
    expect(history.endedAt(route, known, NOON - MINUTE)).toBeUndefined();
    expect(history.endedAt(route, known, NOON + 12 * MINUTE)).toBe(NOON + 10 * MINUTE);
    expect(history.endedAt(route, known, NOON + 600 * MINUTE)).toBe(NOON + 10 * MINUTE);
    expect(new MuteHistory().endedAt(route, known, NOON + 600 * MINUTE)).toBe(NOON + 10 * MINUTE);
  });
});
