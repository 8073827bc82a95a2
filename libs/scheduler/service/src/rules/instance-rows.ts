/**
 * @module scheduler-service/rules/instance-rows
 *
 * Decides which rows of a rule have to be written. A row is written when the state of its instance changes,
 * and again after half of its lifetime. So a thousand alerts that fire for a week do not cause a thousand
 * writes per minute. When an instance is deleted, its row is overwritten with one that has expired.
 */
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import type { InstanceStore, RuleKey, StoredInstance } from './instance-store.ts';

/** Encodes the instances of one kind of rule. */
export interface InstanceCodec<I> {
  encode(instance: I): Uint8Array;
  /** Returns undefined for invalid bytes, because rows of another version must not prevent the start. */
  decode(bytes: Uint8Array): I | undefined;
  /** The time after which the instance is not needed any more. Undefined as long as it is active. */
  endOf(instance: I): WallMs | undefined;
}

export class InstanceRows<I extends { readonly labels: LabelSet }> {
  readonly #rule: RuleKey;
  readonly #codec: InstanceCodec<I>;
  readonly #store: InstanceStore;
  /** Expiry times of the rows that may have to be written again. */
  readonly #expiries = new Map<string, WallMs>();
  /** The earliest of these expiry times. */
  #firstExpiry = Number.POSITIVE_INFINITY;

  constructor(rule: RuleKey, codec: InstanceCodec<I>, store: InstanceStore) {
    this.#rule = rule;
    this.#codec = codec;
    this.#store = store;
  }

  /** Returns instances by ID, without unreadable rows. */
  read(rows: readonly StoredInstance[]): Map<string, I> {
    const instances = new Map<string, I>();
    for (const { bytes, expiresAtMs, id } of rows) {
      const instance = this.#codec.decode(bytes);
      if (instance?.labels.fingerprint !== id) continue;
      instances.set(id, instance);
      if (this.#codec.endOf(instance) === undefined) this.#trackExpiry(id, expiresAtMs);
    }
    if (instances.size < rows.length) this.#store.refused();
    return instances;
  }

  /**
   * Call this after an evaluation at `at`. `changed` contains the IDs of all instances whose state has
   * changed.
   */
  write(instances: ReadonlyMap<string, I>, changed: Iterable<string>, at: WallMs): void {
    for (const id of changed) {
      const instance = instances.get(id);
      if (instance === undefined) this.#forget(id, at);
      else this.#save(id, instance, at);
    }
    if (!this.#store.isStale(this.#firstExpiry, at)) return;
    this.#firstExpiry = Number.POSITIVE_INFINITY;
    for (const [id, expiry] of this.#expiries) {
      const instance = instances.get(id);
      if (instance !== undefined && this.#store.isStale(expiry, at)) this.#save(id, instance, at);
      else this.#firstExpiry = Math.min(this.#firstExpiry, expiry);
    }
  }

  /** Call this when the rule was deleted. */
  forget(ids: Iterable<string>, at: WallMs): void {
    for (const id of ids) this.#forget(id, at);
  }

  #save(id: string, instance: I, at: WallMs): void {
    const end = this.#codec.endOf(instance);
    const expiry = end ?? this.#store.expiryAt(at);
    if (end === undefined) this.#trackExpiry(id, expiry);
    else this.#expiries.delete(id);
    this.#store.write(this.#rule, id, at, expiry, this.#codec.encode(instance));
  }

  #forget(id: string, at: WallMs): void {
    this.#expiries.delete(id);
    this.#store.write(this.#rule, id, at, at, new Uint8Array(0));
  }

  #trackExpiry(id: string, expiry: WallMs): void {
    this.#expiries.set(id, expiry);
    this.#firstExpiry = Math.min(this.#firstExpiry, expiry);
  }
}
