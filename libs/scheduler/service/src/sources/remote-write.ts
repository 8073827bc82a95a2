/**
 * Encodes samples for remote write 1.0 of Prometheus: a `prometheus.WriteRequest` in snappy's block format.
 */
import { encodeProto, WriteRequestSchema } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import { toSnappy } from './snappy.ts';

export interface WrittenSample {
  /** Includes `__name__`. */
  readonly labels: LabelSet;
  /** `stale` marks the end of the series. */
  readonly value: number | 'stale';
}

/** The NaN that marks the end of a series in Prometheus. */
const STALE_BITS = 0x7ff0000000000002n;

/** All samples have the same timestamp. */
export function encodeWriteRequest(samples: readonly WrittenSample[], at: WallMs): Uint8Array {
  const timeseries = samples.map(({ labels, value }) => protoSeriesOf(labels, [{ at, value }]));
  return toSnappy(encodeProto(WriteRequestSchema, { timeseries }));
}

const double = new DataView(new ArrayBuffer(8));

function bitsOf(value: WrittenSample['value']): bigint {
  if (value === 'stale') return STALE_BITS;
  double.setFloat64(0, value);
  return double.getBigUint64(0);
}

/** Returns the fields of a `prometheus.TimeSeries`. */
export const protoSeriesOf = (
  labels: LabelSet,
  points: readonly { readonly at: WallMs; readonly value: WrittenSample['value'] }[],
): { labels: { name: string; value: string }[]; samples: { value: bigint; timestamp: bigint }[] } => ({
  labels: labels.pairs.map(([name, value]) => ({ name, value })),
  samples: points.map(({ at, value }) => ({ value: bitsOf(value), timestamp: BigInt(Math.trunc(at)) })),
});
