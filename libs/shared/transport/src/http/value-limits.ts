/**
 * @module transport/http/value-limits
 *
 * The size of a body does not say what parsing it as JSON or YAML will cost. Three bytes of `{},` become 64 bytes of the heap, and
 * nothing else runs meanwhile. So the server counts the parts of a large body in one pass before a handler sees it.
 *
 * The content type is ignored, because not every handler looks at it. The count does not validate either: up to the
 * first error it sees what `JSON.parse` sees, and there `JSON.parse` stops.
 */

const MIB = 1024 * 1024;
/** Real batches of alerts have more bytes than this for each value, so they reach the limit of bytes first. */
const BYTES_PER_VALUE = 16;
const VALUES_PER_COLLECTION = 4;
const DEPTH_MAX = 1_000;
const FIELDS_MAX = 100_000;
/** V8 hashes names of 16,384 characters or more only by their length, and then compares each with all others. */
const LONG_NAME_BYTES = 16_000;
const LONG_NAMES_MAX = 100;

const QUOTE = 0x22;
const COMMA = 0x2c;
const DASH = 0x2d;
const COLON = 0x3a;
const QUESTION_MARK = 0x3f;
const BACKSLASH = 0x5c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const SPACE = 0x20;
const NOT_ASCII = 0x80;

/**
 * Returns the limit that a body exceeds, as `at most …`, or undefined. `valuesInMemory` is how many parsed values
 * the process has memory for, and `bytesMax` is the size limit of the route. Bodies that are too small to do harm,
 * such as the usual batches of Prometheus, are not read at all.
 */
export function exceededJsonLimit(
  body: Uint8Array,
  valuesInMemory: number,
  bytesMax: number,
): string | undefined {
  if (body.length <= Math.min(valuesInMemory, MIB)) return undefined;
  let start = 0;
  while ((body[start] ?? Infinity) <= SPACE) start++;
  if (body[start] !== OPEN_LIST && body[start] !== OPEN_OBJECT) return undefined;
  return count(body, start, valuesMaxOf(valuesInMemory, bytesMax));
}

const valuesMaxOf = (valuesInMemory: number, bytesMax: number): number =>
  Math.floor(Math.min(valuesInMemory, Math.max(MIB, bytesMax / BYTES_PER_VALUE)));

/**
 * Like `exceededJsonLimit`, for a body that may be read as YAML. A text in it may be read as YAML again, such as the
 * configuration in an upload of mimirtool. So this counts all that could begin a value, also in texts. An escape
 * sequence may stand for any character.
 */
export function exceededYamlLimit(
  body: Uint8Array,
  valuesInMemory: number,
  bytesMax: number,
): string | undefined {
  const valuesMax = valuesMaxOf(valuesInMemory, bytesMax);
  if (body.length <= valuesMax) return undefined;
  let values = 0;
  for (let at = 0; at < body.length && values <= valuesMax; at++) {
    const byte = body[at];
    if (byte === COMMA || byte === OPEN_LIST || byte === OPEN_OBJECT || byte === BACKSLASH) values++;
    else if (byte === COLON || byte === DASH || byte === QUESTION_MARK) {
      // YAML also has line breaks outside of ASCII.
      const next = body[at + 1] ?? 0;
      if (next <= SPACE || next >= NOT_ASCII) values++;
    }
  }
  return values > valuesMax ? `at most ${valuesMax} values` : undefined;
}

function count(body: Uint8Array, start: number, valuesMax: number): string | undefined {
  const collectionsMax = Math.floor(valuesMax / VALUES_PER_COLLECTION);
  const fieldsByDepth = new Uint32Array(DEPTH_MAX + 1);
  let [values, collections, depth, longNames, stringBytes] = [0, 0, 0, 0, 0];
  for (let at = start; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) {
      stringBytes = endOfString(body, at) - at;
      at += stringBytes;
    } else if (byte === COMMA) {
      if (++values > valuesMax) return `at most ${valuesMax} values`;
    } else if (byte === COLON) {
      const fields = (fieldsByDepth[depth] ?? 0) + 1;
      fieldsByDepth[depth] = fields;
      if (fields > FIELDS_MAX) return `at most ${FIELDS_MAX} fields in one object`;
      if (stringBytes > LONG_NAME_BYTES && ++longNames > LONG_NAMES_MAX)
        return `at most ${LONG_NAMES_MAX} names that are longer than ${LONG_NAME_BYTES} bytes`;
    } else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      if (++depth > DEPTH_MAX) return `at most ${DEPTH_MAX} levels`;
      if (++collections > collectionsMax) return `at most ${collectionsMax} objects and lists`;
      // No comma comes before the first value.
      if (++values > valuesMax) return `at most ${valuesMax} values`;
      fieldsByDepth[depth] = 0;
    } else if ((byte === CLOSE_LIST || byte === CLOSE_OBJECT) && --depth === 0) break;
  }
  return undefined;
}

/** Returns the place of the closing quote, or a place behind the body if there is none. */
function endOfString(body: Uint8Array, opening: number): number {
  let at = opening + 1;
  for (; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) break;
    if (byte === BACKSLASH) at++;
  }
  return at;
}
