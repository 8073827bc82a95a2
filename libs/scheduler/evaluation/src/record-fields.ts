/** Reads the JSON in which instances of all kinds of rules are stored. */
import { parseJson } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { LabelPair } from '@tocsin/model';
import { isRecord } from '@tocsin/settings';
import { decodeUtf8 } from '@tocsin/wire';

export type JsonRecord = Readonly<Record<string, unknown>>;

/** Size limit of a stored row. No alert needs more. */
const RECORD_BYTES_MAX = 1024 * 1024;

/** Undefined unless the bytes are a JSON object with this `version`. */
export function readRecord(bytes: Uint8Array, version: number): JsonRecord | undefined {
  if (bytes.length > RECORD_BYTES_MAX) return undefined;
  const record = parseJson(decodeUtf8(bytes));
  return isRecord(record) && record['version'] === version ? record : undefined;
}

/** Reads a list of pairs. Undefined for anything else. */
export function labelsOf(value: unknown): LabelSet | undefined {
  if (!Array.isArray(value)) return undefined;
  const pairs: LabelPair[] = [];
  for (const pair of value as readonly unknown[]) {
    if (!Array.isArray(pair) || pair.length !== 2) return undefined;
    const [name, text] = pair as readonly unknown[];
    if (typeof name !== 'string' || typeof text !== 'string') return undefined;
    pairs.push([name, text]);
  }
  return LabelSet.of(pairs);
}
