/** Lint rules about time intervals. */
import { entryOf } from '@tocsin/config-files';
import type { DocMap, DocNode } from '@tocsin/settings';
import { itemsAt, mapsIn, textAt, type LintRule } from './lint-rule.ts';

/** The beginning of the examples. */
const NIGHT = `time_intervals:
  - name: night
    time_intervals:`;

export const timeIntervalRules: Readonly<Record<string, LintRule>> = {
  'time-interval-in-parts': {
    about:
      'Each item of `time_intervals` is an interval of its own, and one of them is enough. So `weekdays` and `times` must be in the same item if both have to apply. Weekends beside night hours are fine.',
    wrong: `${NIGHT}
      - weekdays: ['monday:friday']
      - times: [{start_time: '00:00', end_time: '06:00'}]`,
    right: `${NIGHT}
      - weekdays: ['monday:friday']
        times: [{start_time: '00:00', end_time: '06:00'}]`,
    find: ({ document }) =>
      intervalsOf(document).flatMap(({ items, path }) => {
        const days = items.find(({ node }) => hasOnly(node, 'weekdays'));
        const times = items.find(({ node }) => hasOnly(node, 'times'));
        if (days === undefined || times === undefined) return [];
        // "The whole weekend, and every night" is written like this on purpose.
        if (isWeekend(days.node) && reachesMidnight(times.node)) return [];
        return [
          {
            at: times.node,
            path: `${path}.time_intervals[${times.index}]`,
            message: `these times apply on every day, and the weekdays in item ${days.index + 1} all day long, because each item is an interval of its own. If the times are meant for these weekdays, remove the dash, so that both are in one item`,
          },
        ];
      }),
  },
  'minute-before-midnight': {
    about:
      'The end of a range is not part of it. With `23:59`, the last minute of the day is left out, and notifications that wait are sent then. The end of the day is `24:00`. A range cannot cross midnight: write one until `24:00` and another from `00:00`.',
    wrong: `${NIGHT}
      - times:
          - {start_time: '22:00', end_time: '23:59'}
          - {start_time: '00:00', end_time: '06:00'}`,
    right: `${NIGHT}
      - times:
          - {start_time: '22:00', end_time: '24:00'}
          - {start_time: '00:00', end_time: '06:00'}`,
    find: ({ document }) =>
      intervalsOf(document).flatMap(({ items, path }) =>
        items.flatMap(({ index, node }) =>
          mapsIn(itemsAt(node, 'times')).flatMap((time, nth) =>
            textAt(time, 'end_time') === '23:59'
              ? [
                  {
                    at: entryOf(time, 'end_time') ?? time,
                    path: `${path}.time_intervals[${index}].times[${nth}].end_time`,
                    message:
                      'the range ends at the beginning of this minute, so the last minute of the day is left out. Write 24:00 for the end of the day',
                  },
                ]
              : [],
          ),
        ),
      ),
  },
  'unused-time-interval': {
    about:
      'A time interval only has an effect in routes that name it in `mute_time_intervals` or `active_time_intervals`.',
    wrong: `route: {receiver: team}
${NIGHT}
      - times: [{start_time: '00:00', end_time: '06:00'}]`,
    right: `route:
  receiver: team
  routes:
    - matchers: [severity="warning"]
      mute_time_intervals: [night]
${NIGHT}
      - times: [{start_time: '00:00', end_time: '06:00'}]`,
    find: ({ document, routes }) => {
      const used = new Set(
        routes.flatMap(({ route }) => [...route.muteTimeIntervals, ...route.activeTimeIntervals]),
      );
      return intervalsOf(document)
        .filter(({ name }) => !used.has(name))
        .map(({ name, node, path }) => ({
          at: node,
          path,
          message: `no route uses the time interval ${name}, so it mutes nothing. Name it in mute_time_intervals or active_time_intervals of a route`,
        }));
    },
  },
};

interface WrittenInterval {
  readonly name: string;
  readonly node: DocNode;
  readonly path: string;
  readonly items: readonly { readonly node: DocMap; readonly index: number }[];
}

const intervalsOf = (document: DocNode): readonly WrittenInterval[] =>
  ['mute_time_intervals', 'time_intervals'].flatMap((section) =>
    itemsAt(document, section).map((node, nth) => ({
      name: textAt(node, 'name'),
      node,
      path: `${section}[${nth}]`,
      items: itemsAt(node, 'time_intervals').flatMap((item, index) =>
        item.kind === 'map' ? [{ node: item, index }] : [],
      ),
    })),
  );

const hasOnly = ({ entries }: DocMap, key: string): boolean =>
  entries.some((entry) => entry.key === key) &&
  entries.every((entry) => entry.key === key || entry.key === 'location');

const WEEKEND: ReadonlySet<string> = new Set(['friday', 'saturday', 'sunday']);

const isWeekend = (item: DocMap): boolean =>
  itemsAt(item, 'weekdays').every(
    (days) =>
      days.kind === 'scalar' &&
      days.text
        .toLowerCase()
        .split(':')
        .every((day) => WEEKEND.has(day.trim())),
  );

const reachesMidnight = (item: DocMap): boolean =>
  itemsAt(item, 'times').some(
    (time) =>
      /^0?0:00$/.test(textAt(time, 'start_time')) || /^(?:24:00|23:59)$/.test(textAt(time, 'end_time')),
  );
