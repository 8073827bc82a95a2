/** Reads the body of `POST /api/v2/tocsin/whatif`. */
import type { postWhatIf } from '@tocsin/api';
import { unexpected, type WallMs } from '@tocsin/kernel';
import { LabelSet, goQuote, type Matcher, type MatcherMode } from '@tocsin/model';
import { isRecord } from '@tocsin/settings';
import { validateBytesMax } from '../api-v2/config-validate.ts';
import type { Call } from '../http/handle.ts';
import { parseFilter, requiredTime } from '../http/query.ts';
import { labelsOf } from '../explain/target.ts';

export interface Question {
  readonly config: string | undefined;
  readonly labels: LabelSet | undefined;
  readonly annotations: LabelSet | undefined;
  readonly filter: readonly Matcher[] | undefined;
  readonly at: WallMs | undefined;
}

/** Throws AppError `invalid`, which names the field. */
export function readQuestion(
  { input, request }: Pick<Call<typeof postWhatIf>, 'input' | 'request'>,
  mode: MatcherMode,
): Question {
  if (request.body.length > validateBytesMax)
    throw unexpected('body', `at most ${validateBytesMax} bytes`, request.body.length);
  const { annotations, at, config, filter, labels } = input.body;
  if ((labels ?? filter ?? config) === undefined)
    throw unexpected('body', 'labels, filter or config', input.body);
  return {
    config,
    labels: labels === undefined ? undefined : readLabels(labels, mode),
    annotations: annotations === undefined ? undefined : LabelSet.of(readPairs('annotations', annotations)),
    filter: filter === undefined ? undefined : parseFilter(filter, mode),
    at: at === undefined ? undefined : requiredTime('at', at),
  };
}

function readPairs(field: string, value: unknown): readonly (readonly [string, string])[] {
  if (!isRecord(value)) throw unexpected(field, 'an object like {"team": "search"}', value);
  return Object.entries(value).map(([name, text]) => {
    if (typeof text !== 'string') throw unexpected(`${field}.${name}`, 'a string', text);
    return [name, text];
  });
}

function readLabels(value: unknown, mode: MatcherMode): LabelSet {
  if (typeof value === 'string') return labelsOf([value], mode);
  const written = readPairs('labels', value).map(
    ([name, text]) => `${/^\w+$/.test(name) ? name : goQuote(name)}=${goQuote(text)}`,
  );
  return labelsOf(written, mode);
}
