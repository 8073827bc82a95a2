/** Line 4: each peer that is sending adds at most four peer timeouts. Slow receivers and digests add their wait. */
import { lateness, type Wait } from './flushes.ts';
import type { Finding } from './story.ts';

export const sendingPeer = (waits: readonly Wait[]): readonly Finding[] =>
  waits.filter(({ othersMs }) => othersMs > 0).flatMap((wait) => lateness(wait, wait.limit));
