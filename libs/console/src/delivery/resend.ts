import { messageOf } from '@tocsin/kernel';

/** One letter that is refused must not block the others, but a receiver that is still broken is not sent hundreds. */
const FAILURES_IN_A_ROW_MAX = 3;

/**
 * Sends one after the other, so that people read them in order. `send` resolves with false if a letter was obsolete.
 * Resolves with the number of deliveries, or rejects with the last error if a letter is left.
 */
export async function resendAll(
  ids: readonly string[],
  send: (id: string) => Promise<boolean>,
): Promise<number> {
  let left = ids.length;
  let delivered = 0;
  let failuresInARow = 0;
  let reason = '';
  for (const id of ids) {
    try {
      if (await send(id)) delivered++;
      left--;
      failuresInARow = 0;
    } catch (error) {
      reason = messageOf(error);
      if (++failuresInARow === FAILURES_IN_A_ROW_MAX) break;
    }
  }
  if (left > 0) throw new Error(`${reason}. Delivered ${delivered} of ${ids.length}; the rest is kept.`);
  return delivered;
}
