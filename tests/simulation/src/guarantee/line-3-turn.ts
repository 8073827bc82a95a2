/** Line 3: sending starts by flush + position × peer timeout + 5 seconds, plus that replica's pauses. */
import { lateness, type Wait } from './flushes.ts';
import type { Finding } from './story.ts';

export const turn = (waits: readonly Wait[]): readonly Finding[] =>
  waits.filter(({ othersMs }) => othersMs === 0).flatMap((wait) => lateness(wait, wait.limit));
