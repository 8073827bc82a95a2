/** Reads `time_intervals` and the deprecated `mute_time_intervals`. A name may exist only once in both. */
import {
  readItems,
  readText,
  setField,
  settingMap,
  type Setting,
  type SettingMap,
} from '@tocsin/config-files';
import {
  createTimeInterval,
  formatMonths,
  formatNumbers,
  formatTimeOfDay,
  formatWeekdays,
  goQuote,
  readTimeIntervalSpec,
  type NamedTimeInterval,
  type TimeIntervalSpec,
} from '@tocsin/model';
import type { Field } from '@tocsin/settings';

interface ReadTimeInterval {
  readonly interval: NamedTimeInterval;
  readonly rendered: SettingMap;
}

/** `kind` is used in error texts. `known` collects the names of both sections. */
export function readTimeIntervals(
  section: Field | undefined,
  kind: 'time interval' | 'mute time interval',
  known: Set<string>,
): readonly ReadTimeInterval[] {
  return readItems(section).map((field) => {
    const fields = setField(field)?.object(['name', 'time_intervals']) ?? {};
    const name = readText(fields.name) ?? '';
    if (name === '') field.fail(`missing name in ${kind}`);
    else if (known.has(name)) field.fail(`${kind} ${goQuote(name)} is not unique`);
    known.add(name);
    const specs = readItems(fields.time_intervals).map(readTimeIntervalSpec);
    const rendered = settingMap([
      ['name', name],
      ['time_intervals', specs.map(renderSpec)],
    ]);
    return { interval: createTimeInterval(name, specs), rendered };
  });
}

function renderSpec(spec: TimeIntervalSpec): Setting {
  return settingMap([
    [
      'times',
      spec.times?.map(({ startMinute, endMinute }) =>
        settingMap([
          ['start_time', formatTimeOfDay(startMinute)],
          ['end_time', formatTimeOfDay(endMinute)],
        ]),
      ),
    ],
    ['weekdays', spec.weekdays?.map(formatWeekdays)],
    ['days_of_month', spec.daysOfMonth?.map(formatNumbers)],
    ['months', spec.months?.map(formatMonths)],
    ['years', spec.years?.map(formatNumbers)],
    ['location', spec.location],
  ]);
}
