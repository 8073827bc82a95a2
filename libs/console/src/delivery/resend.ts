/** One letter that is refused must not block the others, but a receiver that is still broken is not sent hundreds. */
const FAILURES_IN_A_ROW_MAX = 3;

/** Sends one after the other, so that people read them in order. Rejects with the last error unless all were delivered. */
export async function resendAll(ids: readonly string[], send: (id: string) => Promise<void>): Promise<void> {
  let delivered = 0;
  let failuresInARow = 0;
  let reason = '';
  for (const id of ids) {
    try {
      await send(id);
      delivered++;
      failuresInARow = 0;
    } catch (error) {
      reason = error instanceof Error ? error.message : String(error);
      if (++failuresInARow === FAILURES_IN_A_ROW_MAX) break;
    }
  }
  if (delivered < ids.length)
    throw new Error(`${reason}. Delivered ${delivered} of ${ids.length}; the rest is kept.`);
}
