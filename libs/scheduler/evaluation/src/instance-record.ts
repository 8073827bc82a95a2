/**
 * @module scheduler-evaluation/instance-record
 *
 * Stores alert instances so that they survive a restart. The format is JSON, because operators may want to read
 * it, and a row is written only when a state changes.
 *
 * The time of the last message is not stored. After a start every alert is sent once more, which does no harm.
 */
import type { WallMs } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import type { Instance, InstanceState } from './prometheus-state.ts';
import { labelsOf, readRecord } from './record-fields.ts';

const VERSION = 1;

export function encodeInstance(instance: Instance): Uint8Array {
  const { annotations, labels, state, traceparent, value } = instance;
  return encodeUtf8(
    JSON.stringify({
      version: VERSION,
      state: state.kind,
      activeAt: state.activeAt,
      ...(state.kind === 'pending' ? {} : { firedAt: state.firedAt }),
      ...(state.kind === 'keeping' ? { keepFiringSince: state.since } : {}),
      ...(state.kind === 'resolved' ? { resolvedAt: state.resolvedAt } : {}),
      value: String(value),
      labels: labels.pairs,
      annotations: annotations.pairs,
      traceparent,
    }),
  );
}

/** Undefined if the bytes are not such a record. Rows of another version are ignored rather than prevent a start. */
export function decodeInstance(bytes: Uint8Array): Instance | undefined {
  const record = readRecord(bytes, VERSION);
  if (record === undefined) return undefined;
  const state = stateOf(record);
  const labels = labelsOf(record['labels']);
  const annotations = labelsOf(record['annotations']);
  const traceparent = record['traceparent'];
  const value = record['value'];
  if (state === undefined || labels === undefined || annotations === undefined) return undefined;
  if (typeof value !== 'string' || typeof traceparent !== 'string') return undefined;
  return {
    labels,
    annotations,
    value: Number(value),
    state,
    lastSentAt: undefined,
    validUntil: 0,
    traceparent,
  };
}

function stateOf(record: Readonly<Record<string, unknown>>): InstanceState | undefined {
  const at = (field: string): WallMs => {
    const value = record[field];
    return typeof value === 'number' && Number.isSafeInteger(value) ? value : Number.NaN;
  };
  const activeAt = at('activeAt');
  const firedAt = at('firedAt');
  const state = ((): InstanceState | undefined => {
    switch (record['state']) {
      case 'pending':
        return { kind: 'pending', activeAt };
      case 'firing':
        return { kind: 'firing', activeAt, firedAt };
      case 'keeping':
        return { kind: 'keeping', activeAt, firedAt, since: at('keepFiringSince') };
      case 'resolved':
        return { kind: 'resolved', activeAt, firedAt, resolvedAt: at('resolvedAt') };
      default:
        return undefined;
    }
  })();
  return state === undefined || Object.values(state).some(Number.isNaN) ? undefined : state;
}
