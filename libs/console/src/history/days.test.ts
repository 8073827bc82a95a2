import { expect, it } from 'vitest';
import { dayName, daysUntil, sumsByDay } from './days.ts';

it('lists the local days up to today, across the end of a month', () => {
  expect(daysUntil(new Date(2026, 10, 1, 12), 3).map(dayName)).toEqual(['Oct 30', 'Oct 31', 'Nov 1']);
});

it('adds up the hours of each day, also when the clocks change', () => {
  const days = [
    { from: new Date('2026-10-25T00:00+02:00'), to: new Date('2026-10-26T00:00+01:00') },
    { from: new Date('2026-10-26T00:00+01:00'), to: new Date('2026-10-27T00:00+01:00') },
  ];
  const hours = Array.from({ length: 30 }, () => 1);
  expect(sumsByDay(days, hours)).toEqual([25, 5]);
});
