/** Reads `watchdogs`, alerts that must always fire. Only Tocsin has this section. */
import {
  readDuration,
  readStringMap,
  setField,
  settingMap,
  type ReadingContext,
  type SettingMap,
} from '@tocsin/config-files';
import { goQuote, isValidLabelName } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';
import type { Field } from '@tocsin/settings';
import type { Watchdog } from '../configuration.ts';
import { readMatchers } from './matchers.ts';

const FOR_MS_DEFAULT = 300_000;

interface ReadWatchdog {
  readonly watchdog: Watchdog;
  readonly rendered: SettingMap;
}

export function readWatchdog(field: Field, context: ReadingContext): ReadWatchdog {
  const fields = setField(field)?.object(['matchers', 'for', 'labels']) ?? {};
  const { matchers, rendered } = readMatchers({ matchers: fields.matchers }, context);
  if (matchers.length === 0)
    field.fail('matchers are required; without them, any alert would satisfy the watchdog');
  const forMs = readDuration(fields.for) ?? FOR_MS_DEFAULT;
  const labels = readStringMap(fields.labels) ?? new Map<string, string>();
  for (const name of labels.keys())
    if (!isValidLabelName(name, context.mode)) fields.labels?.fail(`invalid label name ${goQuote(name)}`);
  return {
    watchdog: { matchers, forMs, labels },
    rendered: settingMap([
      ['matchers', rendered.matchers],
      ['for', formatDuration(forMs)],
      ['labels', labels.size === 0 ? undefined : labels],
    ]),
  };
}
