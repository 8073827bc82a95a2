/**
 * The messages of Prometheus' remote read protocol, in snappy's block format. With it, a Prometheus evaluates
 * expressions over the series of a test without storing them.
 */
import { decodeProto, encodeProto, ReadRequestSchema, ReadResponseSchema } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { createMatcher } from '@tocsin/model';
import type { Matcher, MatchType } from '@tocsin/model';
import { protoSeriesOf } from '../sources/remote-write.ts';
import { fromSnappy, toSnappy } from '../sources/snappy.ts';
import type { InputSeries } from './input-series.ts';

export interface ReadQuery {
  readonly from: WallMs;
  /** Inclusive. */
  readonly to: WallMs;
  readonly matchers: readonly Matcher[];
}

const REQUEST_BYTES_MAX = 16 * 1024 * 1024;
const MATCH_TYPES: readonly MatchType[] = ['=', '!=', '=~', '!~'];

/** Throws AppError `invalid` for a damaged message. */
export function decodeReadRequest(body: Uint8Array): readonly ReadQuery[] {
  return decodeProto(ReadRequestSchema, fromSnappy(body, REQUEST_BYTES_MAX)).queries.map((query) => ({
    from: Number(query.startTimestampMs),
    to: Number(query.endTimestampMs),
    matchers: query.matchers.map(({ name, type, value }) =>
      createMatcher(name, MATCH_TYPES[type] ?? '=', value),
    ),
  }));
}

/** One list of series for each query. */
export function encodeReadResponse(lists: readonly (readonly InputSeries[])[]): Uint8Array {
  const results = lists.map((list) => ({
    timeseries: list.map(({ labels, points }) => protoSeriesOf(labels, points)),
  }));
  return toSnappy(encodeProto(ReadResponseSchema, { results }));
}
