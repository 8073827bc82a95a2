/**
 * @module model/shared-text
 *
 * Stores equal texts of many alerts only once. 100,000 alerts have only a few dozen label names and a few thousand
 * values between them, and these should not use memory 100,000 times.
 *
 * The memory for this is limited. Only short texts are shared, and only a certain number of them. Texts that were
 * not used recently are removed first (there are two generations). So texts that occur once, such as the name of a
 * machine, do not displace those that every alert has.
 */

import { decodeUtf8, encodeUtf8, isWellFormed } from '@tocsin/wire';

/** Number of texts in a generation. Twice as many are stored. */
const GENERATION_MAX = 16_384;
/** Longer texts are rarely the same in two alerts. */
const LENGTH_MAX = 512;

let young = new Map<string, string>();
let old = new Map<string, string>();

/**
 * Returns an equal text that is already stored, or the given one. A part of a longer text must be copied with
 * `ownCopy` first. The results of `JSON.parse` and our decoders need no copy.
 */
export function sharedText(text: string): string {
  if (text.length > LENGTH_MAX) return text;
  const known = young.get(text);
  if (known !== undefined) return known;
  const kept = old.get(text) ?? text;
  if (young.size >= GENERATION_MAX) {
    old = young;
    young = new Map();
  }
  young.set(kept, kept);
  return kept;
}

/**
 * Copies a text. A part of a request body would otherwise keep the whole body in memory. Texts that UTF-8 cannot
 * represent are returned unchanged.
 */
export const ownCopy = (text: string): string => (isWellFormed(text) ? decodeUtf8(encodeUtf8(text)) : text);

/** A node in a tree of names, which is used to find an equal list of names. */
interface Step {
  readonly next: Map<string, Step>;
  names: readonly string[] | undefined;
}

const STEPS_MAX = 50_000;
const newStep = (): Step => ({ next: new Map(), names: undefined });
let root = newStep();
let steps = 0;

/** Returns a single array for all sets with these names in this order. The array must not be changed. */
export function sharedNames(names: readonly string[]): readonly string[] {
  if (steps > STEPS_MAX) {
    root = newStep();
    steps = 0;
  }
  let step = root;
  for (const name of names) {
    let next = step.next.get(name);
    if (next === undefined) {
      steps++;
      step.next.set(name, (next = newStep()));
    }
    step = next;
  }
  return (step.names ??= names.map(sharedText));
}
