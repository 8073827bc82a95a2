import type { Field } from '@tocsin/settings';
import { checkLocation, type TimeIntervalSpec, type TimeRange } from './time-interval.ts';
import {
  formatTimeOfDay,
  parseDaysOfMonth,
  parseMonths,
  parseTimeOfDay,
  parseWeekdays,
  parseYears,
} from './time-interval-text.ts';

/**
 * Reads one specification of a time interval. Errors are added to the field, and all valid parts are returned.
 * An empty list stays empty and never matches, while null counts as missing.
 */
export function readTimeIntervalSpec(field: Field): TimeIntervalSpec {
  const keys = ['times', 'weekdays', 'days_of_month', 'months', 'years', 'location'] as const;
  const fields = field.object(keys) ?? {};
  const times = readList(fields.times, readTimes);
  const weekdays = readList(fields.weekdays, (item) => item.parsed(parseWeekdays), SUNDAY);
  const daysOfMonth = readList(fields.days_of_month, (item) => item.parsed(parseDaysOfMonth));
  const months = readList(fields.months, (item) => item.parsed(parseMonths));
  const years = readList(fields.years, (item) => item.parsed(parseYears));
  const location = fields.location?.parsed(asLocation);
  return {
    ...(times === undefined ? {} : { times }),
    ...(weekdays === undefined ? {} : { weekdays }),
    ...(daysOfMonth === undefined ? {} : { daysOfMonth }),
    ...(months === undefined ? {} : { months }),
    ...(years === undefined ? {} : { years }),
    ...(location === undefined || location === '' ? {} : { location }),
  };
}

const SUNDAY = parseWeekdays('sunday');

/** An item without a value never matches, as in Alertmanager, except in the list of weekdays. */
function readList<T>(
  field: Field | undefined,
  read: (item: Field) => T | undefined,
  withoutValue?: T,
): readonly T[] | undefined {
  if (field === undefined || field.isNull) return undefined;
  const items: T[] = [];
  for (const item of field.items() ?? []) {
    const value = item.isNull ? withoutValue : read(item);
    if (value !== undefined) items.push(value);
  }
  return items;
}

function readTimes(field: Field): TimeRange | undefined {
  const { start_time: start, end_time: end } = field.object(['start_time', 'end_time']) ?? {};
  if (start === undefined || start.isNull || end === undefined || end.isNull) {
    return field.fail('both start and end times must be provided');
  }
  const startMinute = start.parsed(parseTimeOfDay);
  const endMinute = end.parsed(parseTimeOfDay);
  if (startMinute === undefined || endMinute === undefined) return undefined;
  if (startMinute >= endMinute) {
    field.fail('start time cannot be equal or greater than end time');
    // Alertmanager only has the text above, which does not help those who want to mute a night.
    if (startMinute > endMinute && endMinute > 0)
      end.fail(
        `a range cannot cross midnight; write two ranges: ${formatTimeOfDay(startMinute)} to 24:00, and 00:00 to ${formatTimeOfDay(endMinute)}`,
      );
    else if (endMinute === 0) end.fail('the end of the day is written 24:00');
    return undefined;
  }
  return { startMinute, endMinute };
}

function asLocation(location: string): string {
  checkLocation(location);
  return location;
}
