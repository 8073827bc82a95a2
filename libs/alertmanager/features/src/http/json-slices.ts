/**
 * Prints long JSON lists in slices while they are sent, so that memory stays small and other work can run between
 * two slices. Each element shows the state at the moment when it is printed.
 */
import { nextSlice, type Timers } from '@tocsin/kernel';

/** Elements per slice. Even with the most expensive filters this takes less than 2 ms. */
const LOOKED_AT = 500;

/** Prints `items` as a JSON list and skips those for which `print` returns undefined. A short list is one string. */
export function jsonList<T>(
  items: readonly T[],
  timers: Timers,
  print: (item: T) => string | undefined,
): string | AsyncIterable<string> {
  if (items.length <= LOOKED_AT) return `[${items.flatMap((item) => print(item) ?? []).join(',')}]\n`;
  return inOrder(slicedList(items, print), timers);
}

function* slicedList<T>(items: readonly T[], print: (item: T) => string | undefined): Generator<string> {
  let before = '[';
  for (let start = 0; start < items.length; start += LOOKED_AT) {
    const printed: string[] = [];
    const end = Math.min(start + LOOKED_AT, items.length);
    for (let index = start; index < end; index++) {
      const text = print(items[index] as T);
      if (text !== undefined) printed.push(text);
    }
    // Even an empty slice lets other work run.
    yield printed.length === 0 ? '' : before + printed.join(',');
    if (printed.length > 0) before = ',';
  }
  yield before === '[' ? '[]\n' : ']\n';
}

/** An element that contains a list: `head`, the elements, `tail`. It is left out when its list is empty. */
interface NestedList<T> {
  readonly items: readonly T[];
  readonly print: (item: T) => string | undefined;
  readonly head: () => string;
  readonly tail: () => string;
}

/** A JSON list of lists. Each inner list is created when it is about to be printed. */
export function jsonLists<T, U>(
  items: readonly T[],
  size: number,
  timers: Timers,
  open: (item: T) => NestedList<U>,
): string | AsyncIterable<string> {
  const slices = nestedSlices(items, open);
  if (size > LOOKED_AT) return inOrder(slices, timers);
  return [...slices].join('');
}

async function* inOrder(slices: Iterable<string>, timers: Timers): AsyncGenerator<string> {
  await nextSlice(timers, 'history');
  for (const slice of slices) {
    yield slice;
    await nextSlice(timers, 'history');
  }
}

function* nestedSlices<T, U>(items: readonly T[], open: (item: T) => NestedList<U>): Generator<string> {
  let printed: string[] = ['['];
  let lookedAt = 0;
  let isFirst = true;
  for (const item of items) {
    const nested = open(item);
    let isOpen = false;
    for (const each of nested.items) {
      if (++lookedAt % LOOKED_AT === 0) {
        yield printed.join('');
        printed = [];
      }
      const text = nested.print(each);
      if (text === undefined) continue;
      printed.push(isOpen ? ',' : `${isFirst ? '' : ','}${nested.head()}`, text);
      isOpen = true;
      isFirst = false;
    }
    if (isOpen) printed.push(nested.tail());
    else if (nested.items.length === 0 && ++lookedAt % LOOKED_AT === 0) {
      yield printed.join('');
      printed = [];
    }
  }
  printed.push(']\n');
  yield printed.join('');
}
