/**
 * @module alertmanager/page/silence-form
 *
 * Converts the fields of the silence form to a silence and back. Fields are parsed only here, so that a form
 * with an error is shown again exactly as it was typed.
 */
import type { MatcherSet, Silence, SilenceRequest } from '@tocsin/alerting';
import { AppError, messageOf, type WallMs } from '@tocsin/kernel';
import {
  LabelSet,
  addMs,
  compareInstants,
  formatMatcher,
  instantOf,
  msOf,
  parseInstant,
  parseMatchers,
  type Instant,
  type Matcher,
  type MatcherMode,
} from '@tocsin/model';
import { parseDuration } from '@tocsin/settings';
import { MATCHERS_MAX } from './alert-query.ts';
import { fieldOf, type Pair } from './links.ts';
import { formatUtc } from './words.ts';

export type FormField = 'matchers' | 'starts' | 'duration' | 'ends' | 'author' | 'comment';

export interface SilenceForm {
  /** One matcher a line, or a list. */
  readonly matchers: string;
  /** '' is now. */
  readonly starts: string;
  /** Either the duration or the end is filled in. */
  readonly duration: string;
  readonly ends: string;
  readonly author: string;
  readonly comment: string;
  /** The matchers of the preview that was shown last. */
  readonly previewed: string;
}

export type FormErrors = ReadonlyMap<FormField | 'form', string>;

const DURATION_BY_DEFAULT = '2h';
/** Offered beside the field. */
export const DURATIONS = ['1h', '4h', '1d', '1w'] as const;

export const emptyForm = (author: string): SilenceForm => ({
  matchers: '',
  starts: '',
  duration: DURATION_BY_DEFAULT,
  ends: '',
  author,
  comment: '',
  previewed: '',
});

export const formOf = (pairs: readonly Pair[]): SilenceForm => ({
  matchers: fieldOf(pairs, 'matchers'),
  starts: fieldOf(pairs, 'starts'),
  duration: fieldOf(pairs, 'duration'),
  ends: fieldOf(pairs, 'ends'),
  author: fieldOf(pairs, 'author'),
  comment: fieldOf(pairs, 'comment'),
  // Browsers send line breaks as CR LF.
  previewed: fieldOf(pairs, 'previewed').replaceAll('\r\n', '\n'),
});

/** A shorter silence was probably expired by hand, so its duration is not suggested again. */
const DURATION_REPEATED_FROM_MINUTES = 10;

/** Fills the form from a silence. A recreated one starts now and lasts as long as before. */
export function formOfSilence(silence: Silence, isAgain: boolean): SilenceForm {
  const { startsAt, endsAt, createdBy, comment } = silence;
  const minutes = Math.round((msOf(endsAt) - msOf(startsAt)) / 60_000);
  const duration = minutes < DURATION_REPEATED_FROM_MINUTES ? DURATION_BY_DEFAULT : spanText(minutes);
  return {
    matchers: linesOf(silence.matcherSets[0] ?? []),
    starts: isAgain ? '' : formatUtc(startsAt),
    duration: isAgain ? duration : '',
    ends: isAgain ? '' : formatUtc(endsAt),
    author: createdBy,
    comment,
    previewed: '',
  };
}

function spanText(minutes: number): string {
  const parts = [
    [Math.floor(minutes / 1_440), 'd'],
    [Math.floor(minutes / 60) % 24, 'h'],
    [minutes % 60, 'm'],
  ] as const;
  return parts.map(([amount, unit]) => (amount === 0 ? '' : `${amount}${unit}`)).join('');
}

/** Prints one matcher per line. `readMatchers` reads them back. */
export const linesOf = (matchers: MatcherSet): string =>
  matchers.map(({ name, type, value }) => formatMatcher(name, type, value)).join('\n');

/** Throws AppError `invalid`. */
export function readMatchers(text: string, mode: MatcherMode): readonly Matcher[] {
  const trimmed = text.trim();
  const parts = trimmed.startsWith('{') ? [trimmed] : trimmed.split(/[\r\n]+/);
  const matchers = parts
    .filter((part) => part.trim() !== '')
    .flatMap((part) => parseMatchers(part, mode).matchers);
  if (matchers.length > MATCHERS_MAX)
    throw AppError.invalid(`${matchers.length} matchers, more than ${MATCHERS_MAX}`);
  if (matchers.length === 0)
    throw AppError.invalid('at least one matcher is needed, like alertname="DiskFull"');
  return matchers;
}

interface FormReading {
  /** Undefined if they are invalid. */
  readonly matchers: readonly Matcher[] | undefined;
  /** Undefined when there are errors. */
  readonly wish: SilenceRequest | undefined;
  readonly errors: FormErrors;
}

/** `known` is the silence to change, or to recreate if `again` is set. */
export function readSilenceForm(
  form: SilenceForm,
  context: {
    readonly mode: MatcherMode;
    readonly now: WallMs;
    readonly known?: Silence | undefined;
    readonly annotations?: LabelSet | undefined;
  },
): FormReading {
  const errors = new Map<FormField, string>();
  const attempt = <T>(field: FormField, read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      errors.set(field, messageOf(error));
      return undefined;
    }
  };
  const { mode, now, known } = context;
  const matchers = attempt('matchers', () => readMatchers(form.matchers, mode));
  const startsAt = attempt('starts', () => startOf(form.starts, known, now));
  const endsAt = startsAt && attempt('duration', () => endOf(form, startsAt, known));
  if (form.ends.trim() !== '' && parseInstant(form.ends.trim()) === undefined)
    errors.set('ends', invalidTime(form.ends));
  if (form.author.trim() === '') errors.set('author', 'say who makes this silence');
  if (form.comment.trim() === '') errors.set('comment', 'say why: somebody will wonder at night');
  if (matchers === undefined || startsAt === undefined || endsAt === undefined || errors.size > 0)
    return { matchers, wish: undefined, errors };
  const wish: SilenceRequest = {
    id: known?.id ?? '',
    matcherSets: [matchers.map(({ name, type, value }) => ({ name, type, value }))],
    startsAt,
    endsAt,
    createdBy: form.author.trim(),
    comment: form.comment.trim().replaceAll('\r\n', '\n'),
    annotations: context.annotations ?? known?.annotations ?? LabelSet.empty,
  };
  return { matchers, wish, errors };
}

const invalidTime = (text: string): string =>
  `expected a time like 2026-11-21 14:05 (UTC) or 2026-11-21T14:05:00+02:00, found ${JSON.stringify(text.slice(0, 60))}`;

// The form shows whole seconds. An unchanged time keeps its fraction, so that the silence can be updated in
// place.
function startOf(text: string, known: Silence | undefined, now: WallMs): Instant {
  const trimmed = text.trim();
  if (trimmed === '' || trimmed.toLowerCase() === 'now') return instantOf(now);
  if (known !== undefined && trimmed === formatUtc(known.startsAt)) return known.startsAt;
  const instant = parseInstant(trimmed);
  if (instant === undefined) throw AppError.invalid(invalidTime(text));
  return instant;
}

function endOf(form: SilenceForm, startsAt: Instant, known: Silence | undefined): Instant | undefined {
  const duration = form.duration.trim();
  const ends = form.ends.trim();
  const end = known !== undefined && ends === formatUtc(known.endsAt) ? known.endsAt : parseInstant(ends);
  if (duration === '') {
    if (ends === '') throw AppError.invalid('give a duration, like 2h or 1d12h, or an end');
    return end;
  }
  const byDuration = addMs(startsAt, parseDuration(duration));
  if (ends !== '' && end !== undefined && compareInstants(end, byDuration) !== 0)
    throw AppError.invalid('give a duration or an end: these two differ');
  return byDuration;
}

/** Finds the form field that an error message refers to. */
export function fieldOfRefusal(message: string): FormField | 'form' {
  if (/\b(?:start|end) time\b/.test(message)) return 'duration';
  return /matcher|label/.test(message) ? 'matchers' : 'form';
}

/** The end of a silence that is extended `by` a duration, or `until` a time. Throws AppError `invalid`. */
export function extendedEnd(silence: Pick<Silence, 'endsAt'>, by: string, until: string): Instant {
  if (until.trim() === '') {
    if (by.trim() === '') throw AppError.invalid('enter a duration or an end');
    return addMs(silence.endsAt, parseDuration(by.trim()));
  }
  const instant = parseInstant(until.trim());
  if (instant === undefined) throw AppError.invalid(invalidTime(until));
  return instant;
}
