/**
 * @module alertmanager-features/http/paging
 *
 * Pages of a list that changes while a client reads it. With page numbers, elements that are added or removed would
 * shift the others, so that some appear twice and some never. Here the cursor holds the sort key and the id of the
 * last element instead. Elements are sorted by key, then by id, so each one whose key stays the same appears once.
 */
import { AppError, unexpected } from '@tocsin/kernel';
import { jsonOrUndefined, compareUtf8, decodeUtf8, encodeUtf8, isWellFormed } from '@tocsin/wire';
import type { Instant } from '@tocsin/model';
import { decodeBase64Url, encodeBase64Url } from './base64url.ts';

/** Maximum length of a sort key in UTF-16 units. Longer values are sorted by their beginning, so that a cursor fits into a URL. */
const KEY_LENGTH_MAX = 128;
/** Maximum length of a cursor: order, key and id in Base64. */
const CURSOR_LENGTH_MAX = 4_096;

interface Position {
  readonly key: string;
  readonly id: string;
}

interface PageRequest {
  readonly limit: number;
  /** As in the request; a leading `-` means descending. */
  readonly sort: string;
  /** Without the sign. */
  readonly field: string;
  readonly isDescending: boolean;
  readonly after: Position | undefined;
}

/** Throws AppError `invalid` for an unknown field, and for a cursor that is invalid or belongs to another order. */
export function readPageRequest(
  input: { readonly limit: number; readonly sort?: string | undefined; readonly cursor?: string | undefined },
  options: {
    readonly isField: (field: string) => boolean;
    readonly fields: string;
    readonly byDefault: string;
  },
): PageRequest {
  const { cursor = '', limit } = input;
  const sort = input.sort || options.byDefault;
  const isDescending = sort.startsWith('-');
  const field = isDescending ? sort.slice(1) : sort;
  if (!options.isField(field)) {
    throw unexpected('sort', `one of ${options.fields}, with - in front for descending`, sort);
  }
  return { limit, sort, field, isDescending, after: cursor === '' ? undefined : readCursor(cursor, sort) };
}

function readCursor(cursor: string, sort: string): Position {
  const [of, key, id] = partsOf(cursor);
  if (of === undefined || key === undefined || id === undefined)
    throw unexpected('cursor', 'the next of an answer of this list', cursor);
  if (of !== sort) {
    throw AppError.invalid(
      `cursor: it goes on in the order of sort=${of}, but sort=${sort} is asked for; leave the cursor out to begin anew`,
    );
  }
  return { key, id };
}

function partsOf(cursor: string): readonly (string | undefined)[] {
  const bytes = cursor.length > CURSOR_LENGTH_MAX ? undefined : decodeBase64Url(cursor);
  const parts = bytes && jsonOrUndefined(decodeUtf8(bytes));
  const isGood =
    Array.isArray(parts) &&
    parts.length === 3 &&
    parts.every((part) => typeof part === 'string' && isWellFormed(part));
  return isGood ? (parts as string[]) : [];
}

interface Page<T> {
  readonly items: readonly T[];
  /** Cursor of the next page; undefined on the last page. */
  readonly next: string | undefined;
  /** Number of elements on all pages. */
  readonly total: number;
}

/** Takes elements in any order and keeps only those of one page, so that memory and sorting depend on the page size, not on the list. */
export class PageCollector<T> {
  readonly #request: PageRequest;
  readonly #sign: number;
  #kept: { readonly item: T; readonly at: Position }[] = [];
  #total = 0;
  /** Elements that sort after this one belong to a later page. */
  #bound: Position | undefined;

  constructor(request: PageRequest) {
    this.#request = request;
    this.#sign = request.isDescending ? -1 : 1;
  }

  add(item: T, key: string, id: string): void {
    this.#total++;
    const at = { key: cut(key), id };
    const { after, limit } = this.#request;
    if (after !== undefined && this.#compare(at, after) <= 0) return;
    if (this.#bound !== undefined && this.#compare(at, this.#bound) > 0) return;
    this.#kept.push({ item, at });
    if (this.#kept.length > 2 * (limit + 1)) this.#shrink();
  }

  page(): Page<T> {
    this.#shrink();
    const { limit, sort } = this.#request;
    const given = this.#kept.slice(0, limit);
    const lastGiven = given.at(-1);
    const hasMore = this.#kept.length > limit && lastGiven !== undefined;
    return {
      items: given.map(({ item }) => item),
      next: hasMore ? cursorOf(sort, lastGiven.at) : undefined,
      total: this.#total,
    };
  }

  /** Keeps one element more than fits, which shows that there is a next page. */
  #shrink(): void {
    this.#kept.sort((left, right) => this.#compare(left.at, right.at));
    this.#kept = this.#kept.slice(0, this.#request.limit + 1);
    if (this.#kept.length > this.#request.limit) this.#bound = this.#kept.at(-1)?.at;
  }

  #compare(left: Position, right: Position): number {
    return this.#sign * (compareUtf8(left.key, right.key) || compareUtf8(left.id, right.id));
  }
}

const cursorOf = (sort: string, { key, id }: Position): string =>
  encodeBase64Url(encodeUtf8(JSON.stringify([sort, key, id])));

function cut(key: string): string {
  if (key.length <= KEY_LENGTH_MAX) return key;
  const short = key.slice(0, KEY_LENGTH_MAX);
  // The cursor cannot hold half a surrogate pair.
  return isWellFormed(short) ? short : short.slice(0, -1);
}

/** Earlier than every time that the API accepts, so that keys are never negative. */
const BEFORE_ALL_TIMES_S = 1e11;

/** Sorts in the order of time. */
export const instantKey = ({ seconds, nanos }: Instant): string =>
  `${String(seconds + BEFORE_ALL_TIMES_S).padStart(13, '0')}${String(nanos).padStart(9, '0')}`;
