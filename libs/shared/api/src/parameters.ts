/** The query parameters, and other parts, that many endpoints share. `readInput` converts the texts of a query. */
import * as v from 'valibot';
import { count, described, flag, number, text, texts, time } from './schemas.ts';

export const reading = { method: 'GET', right: 'view', scope: 'checked' } as const;
export const INVALID = { 400: 'A parameter is invalid.' };

export const optionalText = (description: string) => v.optional(described(text, description));
export const optionalTime = (description: string) => v.optional(described(time, description));
export const repeated = (description: string) => v.optional(described(texts, description), []);
export const flagOr = (byDefault: boolean, description: string) =>
  v.optional(described(flag, description), byDefault);

export const optionalFingerprint = (description: string) =>
  v.optional(
    Object.assign(v.pipe(text, v.regex(/^[0-9a-f]{16}$/), v.description(description)), {
      expected: '16 lower-case hex digits',
    }),
  );

/** Chooses whether other replicas are asked. */
export const optionalReplicas = (description: string) =>
  v.optional(described(v.picklist(['all', 'own']), description));

export function wholeNumber(min: number, max: number, byDefault: number, description: string) {
  const schema = v.pipe(number, v.integer(), v.minValue(min), v.maxValue(max), v.description(description));
  const expected = `a whole number ${min === 0 ? 'up' : `from ${min}`} to ${max}`;
  return v.optional(Object.assign(schema, { expected }), byDefault);
}

/** Reads `a=x,y` like `a=x&a=y`, and drops duplicates and empty items. */
export function commaList<S extends v.GenericSchema<string>>(item: S, max: number, description: string) {
  const schema = v.pipe(v.array(item), v.maxLength(max));
  return Object.assign(described(schema, `${description} Repeated, or separated by commas.`), {
    isCommaList: true,
  });
}

export const filter = repeated('One matcher, such as severity="critical". All must match.');

/** API v2 has these parameters, too. Handlers read them with its code, which gives its errors. */
export const alertSelection = {
  active: flagOr(true, 'Show active alerts.'),
  silenced: flagOr(true, 'Show silenced alerts.'),
  inhibited: flagOr(true, 'Show inhibited alerts.'),
  filter,
  receiver: optionalText(
    'A regular expression, anchored, that the name of a receiver of the alert must match.',
  ),
  receiver_matchers: repeated('One matcher of receiver labels.'),
};

/** These select alerts by what suppresses them. */
export const suppressionSelection = {
  only: v.optional(
    described(
      v.picklist(['inhibited', 'silenced']),
      'Only such alerts. One that is both counts as inhibited.',
    ),
  ),
  inhibitedBy: repeated('One matcher. Only alerts that are inhibited by an alert that matches all of them.'),
};

/** API v2 has these parameters, too. */
export const silenceSelection = {
  filter: repeated('One matcher. A silence is shown when one of its sets holds each of them, by text.'),
  active: flagOr(true, 'Show active silences.'),
  expired: flagOr(true, 'Show expired silences.'),
  pending: flagOr(true, 'Show pending silences.'),
};

export const paging = (fields: string, byDefault: string) => ({
  sort: optionalText(`${fields}; with - in front for descending. The default is ${byDefault}.`),
  limit: wholeNumber(1, 1_000, 100, 'Elements on a page.'),
  cursor: optionalText('`next` of the previous page. Give the same filters and the same `sort` with it.'),
});

/** The answer to a request with `paging` has these fields. */
export const pageEnd = {
  next: v.optional(described(text, 'The cursor of the next page. The last page has none.')),
  total: described(count, 'The number of elements on all pages.'),
};

export const missingReplicas = described(texts, 'Replicas that did not answer in time.');
