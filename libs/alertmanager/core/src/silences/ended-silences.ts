/**
 * @module alertmanager-core/silences/ended-silences
 *
 * Remembers silences that ended more than one retention period ago. They are no longer listed, but an older
 * version of them may still come back from a disconnected replica (see `silence-versions.ts`).
 *
 * Each of them costs its encoded record, which is part of every full state exchange, and Alertmanager accepts
 * at most 20 MiB. So their number and size are limited, and the ones that ended first are forgotten first.
 */
import { decodeSilence, type Silence } from '@tocsin/contracts';
import { addMs, compareInstants, type Instant } from '@tocsin/model';
import { RELEASE_MS, releasedSilence } from './silence-versions.ts';

export const ENDED_SILENCES_MAX = 10_000;
export const ENDED_SILENCES_MAX_BYTES: number = 4 * 1024 * 1024;

export class EndedSilences {
  readonly #byId = new Map<string, Pick<Silence, 'endsAt' | 'expiresAt' | 'bytes'>>();
  #bytes = 0;

  get size(): number {
    return this.#byId.size;
  }

  get(id: string): Silence | undefined {
    const kept = this.#byId.get(id);
    return kept === undefined ? undefined : decodeSilence(kept.bytes);
  }

  *entries(): Generator<Silence> {
    for (const { bytes } of this.#byId.values()) yield decodeSilence(bytes);
  }

  set({ id, endsAt, expiresAt, bytes }: Silence, now: Instant): void {
    this.delete(id);
    // Silences that expire soon need no memory here: the store and the gossip worker hold them until then.
    if (compareInstants(expiresAt, addMs(now, RELEASE_MS)) <= 0) return;
    this.#byId.set(id, { endsAt, expiresAt, bytes });
    this.#bytes += bytes.length;
  }

  delete(id: string): void {
    this.#bytes -= this.#byId.get(id)?.bytes.length ?? 0;
    this.#byId.delete(id);
  }

  /** Forgets expired silences. Returns the versions that make all members forget those beyond the limit. */
  gc(now: Instant): Silence[] {
    for (const [id, { expiresAt }] of this.#byId) if (compareInstants(expiresAt, now) <= 0) this.delete(id);
    if (!this.#isFull) return [];
    const released: Silence[] = [];
    const oldestFirst = [...this.#byId].sort(([, left], [, right]) =>
      compareInstants(left.endsAt, right.endsAt),
    );
    for (const [id, { bytes }] of oldestFirst) {
      if (!this.#isFull) break;
      released.push(releasedSilence(decodeSilence(bytes), now));
      this.delete(id);
    }
    return released;
  }

  get #isFull(): boolean {
    return this.#byId.size > ENDED_SILENCES_MAX || this.#bytes > ENDED_SILENCES_MAX_BYTES;
  }
}
