/**
 * Pings that wait for an ack, by sequence number. Other replies are ignored, so late or forged ones have no
 * effect.
 */
import type { Cancel, Timers } from '@tocsin/kernel';
import { AWAITED_REPLIES_MAX } from './limits.ts';

interface ReplyHandler {
  readonly onAck: () => void;
  readonly onNack?: () => void;
  /** No ack came in time. */
  readonly onTimeout?: () => void;
}

const MAX_SEQ_NO = 0xffff_ffff;

export class AwaitedReplies {
  readonly #timers: Timers;
  readonly #handlers = new Map<number, { readonly handler: ReplyHandler; readonly cancel: Cancel }>();
  #lastSeqNo = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns the sequence number, or undefined if too many pings are waiting already. */
  await(timeoutMs: number, handler: ReplyHandler): number | undefined {
    if (this.#handlers.size >= AWAITED_REPLIES_MAX) return undefined;
    this.#lastSeqNo = this.#lastSeqNo === MAX_SEQ_NO ? 1 : this.#lastSeqNo + 1;
    const seqNo = this.#lastSeqNo;
    const cancel = this.#timers.after(timeoutMs, () => {
      this.#handlers.delete(seqNo);
      handler.onTimeout?.();
    });
    this.#handlers.set(seqNo, { handler, cancel });
    return seqNo;
  }

  ack(seqNo: number): void {
    const awaited = this.#handlers.get(seqNo);
    if (awaited === undefined) return;
    this.forget(seqNo);
    awaited.handler.onAck();
  }

  nack(seqNo: number): void {
    this.#handlers.get(seqNo)?.handler.onNack?.();
  }

  forget(seqNo: number): void {
    this.#handlers.get(seqNo)?.cancel();
    this.#handlers.delete(seqNo);
  }

  clear(): void {
    for (const seqNo of this.#handlers.keys()) this.forget(seqNo);
  }
}
