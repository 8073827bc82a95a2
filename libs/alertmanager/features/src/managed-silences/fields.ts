/** Parses the texts in the bodies of Tocsin's own routes for silences. Every error names the field. */
import type { SilenceRequest } from '@tocsin/alertmanager-core';
import type { Input, postSilences } from '@tocsin/api';
import { plainMatcher, type MatcherSet } from '@tocsin/contracts';
import { parseField, unexpected } from '@tocsin/kernel';
import {
  LabelSet,
  parseInstant,
  parseMatchers,
  type Instant,
  type Matcher,
  type MatcherMode,
} from '@tocsin/model';
import { parsePrometheusDurationMs } from '@tocsin/settings';
import { readLabels } from '../http/post-body.ts';

export type PostedSilences = Input<typeof postSilences>['body'];

/** `false` counts as absent. */
export function requireOneOf<T>(body: T, ...names: readonly (keyof T & string)[]): void {
  const given = names.filter((name) => (body[name] ?? false) !== false);
  if (given.length !== 1) throw unexpected('body', `exactly one of ${names.join(', ')}`, given);
}

export function timeOf(field: string, text: string | undefined): Instant {
  const time = parseInstant(text ?? '');
  if (time === undefined) throw unexpected(field, 'a time such as 2030-01-31T08:00:00Z', text);
  return time;
}

export function durationMsOf(field: string, text: string): number {
  const ms = parsePrometheusDurationMs(text) ?? 0;
  if (ms <= 0) throw unexpected(field, 'a duration such as 90m, 2h or 1d', text);
  return ms;
}

export function matcherSetsOf(
  { matchers }: PostedSilences,
  mode: MatcherMode,
  max: number,
): readonly MatcherSet[] {
  const texts = [matchers].flat();
  if (texts.length === 0 || texts.length > max)
    throw unexpected('matchers', `a list of 1 to ${max} texts`, texts);
  return texts.map((text) => matcherSetOf(text, mode).map(plainMatcher));
}

/** Throws AppError `invalid`, which names the field `matchers`. */
export const matcherSetOf = (text: string, mode: MatcherMode): readonly Matcher[] =>
  parseField('matchers', 'matchers such as {team="db"}', text, () => parseMatchers(text, mode)).matchers;

export function descriptionOf(
  body: PostedSilences,
): Pick<SilenceRequest, 'createdBy' | 'comment' | 'annotations'> {
  const { annotations = {}, comment, createdBy } = body;
  return { createdBy, comment, annotations: LabelSet.of(readLabels('annotations', annotations)) };
}
