import { append } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';

type Names = readonly string[];

/** Joins the values of these labels. Undefined when one of them is missing. */
function valuesUnder(labels: LabelSet, names: Names): string | undefined {
  let text = '';
  for (const name of names) {
    const value = labels.get(name);
    if (value === undefined) return undefined;
    text += `${value.length}:${value}`;
  }
  return text;
}

/**
 * Finds the items whose labels equal other labels, contain them or are contained in them. This decides which
 * values of a Grafana rule belong together.
 *
 * The cost grows with the number of series and not with its square, as long as there are few different sets of
 * label names.
 */
export class LabelIndex<T> {
  readonly #labelsOf: (item: T) => LabelSet;
  /** Items by label names. Sets with the same names share one array of names. */
  readonly #items = new Map<Names, T[]>();
  /** Items by label names, by a subset of these names, and by the values of that subset. */
  readonly #indexes = new Map<Names, Map<Names, ReadonlyMap<string, readonly T[]>>>();

  constructor(items: Iterable<T>, labelsOf: (item: T) => LabelSet) {
    this.#labelsOf = labelsOf;
    for (const item of items) append(this.#items, labelsOf(item).names, item);
  }

  *related(labels: LabelSet): Generator<T> {
    for (const names of this.#items.keys()) {
      const common = names.length < labels.size ? names : labels.names;
      const values = valuesUnder(labels, common);
      if (values !== undefined) yield* this.#index(names, common).get(values) ?? [];
    }
  }

  first(labels: LabelSet): T | undefined {
    for (const item of this.related(labels)) return item;
    return undefined;
  }

  /** Created when it is first needed. */
  #index(names: Names, common: Names): ReadonlyMap<string, readonly T[]> {
    const indexes = this.#indexes.get(names) ?? new Map<Names, ReadonlyMap<string, readonly T[]>>();
    this.#indexes.set(names, indexes);
    const known = indexes.get(common);
    if (known !== undefined) return known;
    const index = new Map<string, T[]>();
    for (const item of this.#items.get(names) ?? []) {
      const values = valuesUnder(this.#labelsOf(item), common);
      if (values !== undefined) append(index, values, item);
    }
    indexes.set(common, index);
    return index;
  }
}
