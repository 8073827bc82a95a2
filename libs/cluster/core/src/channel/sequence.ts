/** A message is overtaken by fewer messages than this. */
const OVERTAKEN_MAX = 2 ** 16;

/** A replica starts with a random number, so a much lower one means that it has restarted and lost its leases. */
export const isOlder = (seq: number, other: number): boolean => seq < other && other - seq < OVERTAKEN_MAX;
