/**
 * @module receivers/message-size
 *
 * Makes a message fit the limit of its service. Subtracting the excess from the text does not work, because JSON,
 * HTML and UTF-8 give each character another size. So the message is built with cuts of different lengths and
 * measured, until the longest cut that fits is known. Templates are not rendered again.
 *
 * A shortened message says so, counts all its alerts, and keeps its notice, such as the one of an escalation.
 */
import { tooLargeNotice } from '@tocsin/contracts';
import { escapeHtmlText } from '@tocsin/templates';
import { utf8Length } from '@tocsin/wire';
import type { Message } from './define-integration.ts';
import { goJson, JsonText, type GoJson } from './go-json.ts';
import { noticeOf } from './settings-values.ts';

interface SizeLimit {
  readonly max: number;
  /** Must count at least 1 for each code point. */
  readonly sizeOf: (text: string) => number;
}

export const bytes = (max: number): SizeLimit => ({ max, sizeOf: utf8Length });
export const codePoints = (max: number): SizeLimit => ({
  max,
  sizeOf: (text) => text.replace(/[\ud800-\udbff][\udc00-\udfff]/g, '.').length,
});

export const fits = (text: string, { max, sizeOf }: SizeLimit): boolean =>
  text.length <= 2 * max && sizeOf(text) <= max;

/** A shortened message shows only this many images, because their addresses could use up the limit. */
export const SHORTENED_IMAGES_MAX = 5;

/** A notice may quote a long error. */
const NOTICE_LENGTH_MAX = 1500;

interface TextOptions {
  /** Builds what the limit applies to. It may show `imagesMax` images. By default, this is the text itself. */
  readonly build?: (text: string, imagesMax: number) => string;
  /** Replaces `cutText` for texts with markup. */
  readonly cut?: (text: string, length: number) => string;
}

/**
 * Returns the main text of a message, or what `build` makes of it, within the limit. The result only exceeds the
 * limit if `build` leaves no space for the note.
 */
export function textWithin(
  message: Message,
  limit: SizeLimit,
  text: string,
  { build = (each) => each, cut = cutText }: TextOptions = {},
): string {
  const whole = build(text, Infinity);
  if (fits(whole, limit)) return whole;
  const { body, notice } = splitNotice(message, text);
  const notes =
    `${cut(notice, Math.min(NOTICE_LENGTH_MAX, limit.max >> 2))}\n${shortenedNote(message)}`.trimStart();
  const common = message.notification.commonAnnotations.values.join(' ');
  return longestWithin(limit, body.length, (length) => {
    // Default templates begin with the common annotations, which must leave space for the alerts.
    const share = Math.max(length >> 1, length - (body.length - common.length));
    const balanced = common.length > share ? body.replace(common, () => cutText(common, share)) : body;
    return build(`${cut(balanced, length)}\n\n${notes}`, SHORTENED_IMAGES_MAX);
  });
}

/** Like `textWithin`, for a limit on the whole JSON of a request. */
export function jsonWithin(
  message: Message,
  limit: SizeLimit,
  text: string,
  build: (text: string, imagesMax: number) => GoJson,
): JsonText {
  // Most requests end with a line break.
  const inner = { ...limit, max: limit.max - 1 };
  return new JsonText(textWithin(message, inner, text, { build: (...parts) => goJson(build(...parts)) }));
}

/**
 * Returns the longest result of `build` that fits, or `build(0)` if none does. `build` gets a number from 0 to
 * `lengthMax`, and its result must grow with that number.
 */
export function longestWithin(
  limit: SizeLimit,
  lengthMax: number,
  build: (length: number) => string,
): string {
  let [low, high] = [0, Math.min(lengthMax, 2 * limit.max)];
  let best: string | undefined;
  // The last half percent is not worth building a large message many more times.
  while (high - low > low / 200) {
    const middle = Math.ceil((low + high) / 2);
    const built = build(middle);
    if (fits(built, limit)) [low, best] = [middle, built];
    else high = middle - 1;
  }
  return best ?? build(0);
}

/** Keeps at most `length` UTF-16 units and no half of a code point. Adds `…` if that is not all. */
export function cutText(text: string, length: number): string {
  if (text.length <= length) return text;
  const isWithinPair = (text.codePointAt(length - 1) ?? 0) > 0xffff;
  return `${text.slice(0, isWithinPair ? length - 1 : length)}…`;
}

/** The note has no character that Telegram's MarkdownV2 reserves, not even a full stop. */
export function shortenedNote({ notification: { alerts, omitted } }: Message): string {
  const counts = { ...omitted };
  for (const { status } of alerts) counts[status]++;
  return `This message is shortened; alerts in total: ${counts.firing} firing, ${counts.resolved} resolved`;
}

/** Removes the line in which the alertmanager says how many alerts are listed, because now there are fewer. */
export const withoutListedCount = (notice: string): string =>
  notice
    .split('\n')
    .filter((line) => !line.startsWith(tooLargeNotice))
    .join('\n');

/** Returns the text without the notice that `compileSettings` has appended, and that notice. */
function splitNotice({ rendering }: Message, text: string): { body: string; notice: string } {
  // The notice of a digest comes first, and may be the whole text.
  const given = rendering.notification.isDigest ? '' : noticeOf(rendering);
  const trimmed = text.trimEnd();
  const notice = [given, escapeHtmlText(given)].find((each) => trimmed.endsWith(each)) ?? '';
  return {
    body: trimmed.slice(0, trimmed.length - notice.length).trimEnd(),
    notice: withoutListedCount(notice),
  };
}
