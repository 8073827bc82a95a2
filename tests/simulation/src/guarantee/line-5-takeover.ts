/** Line 5: if all earlier replicas are dead, the wait is a few seconds. */
import { REQUEST_MS, splitSpans } from './expectations.ts';
import { lateness, type Wait } from './flushes.ts';
import { overlapping } from './spans.ts';
import type { Finding, Story } from './story.ts';

/** A replica counts as dead when nothing was heard from it for this long. */
const SILENT_MS = 2_500;
/** The question whether somebody else is sending is answered or given up within this time. */
const CLAIM_MS = 500;

export function takeover(story: Story, waits: readonly Wait[]): readonly Finding[] {
  const { receivers, replicas } = story;
  if (replicas.some(({ isForeign }) => isForeign)) return [];
  // Lines 3 and 4 add these to the wait. A replica that was short of CPU in the last 30 seconds may be silent for longer.
  const others = [
    ...[...replicas, ...receivers].flatMap(({ pauses }) => pauses),
    ...story.slowAnswers,
    ...splitSpans(story),
  ];
  return waits.flatMap((wait) => {
    const { from, hasDigest, replica } = wait;
    const deaths = replicas
      .slice(0, replica.position)
      .map(({ stops }) => stops.find(({ isKilled, until }) => isKilled && until > from));
    if (deaths.length === 0 || hasDigest) return [];
    const lastDeath = Math.max(...deaths.map((each) => each?.from ?? Infinity));
    const limit = Math.max(from, lastDeath + SILENT_MS) + CLAIM_MS + REQUEST_MS;
    if (limit > wait.limit || deaths.some((each) => each === undefined || each.until <= limit)) return [];
    const hangs = replicas.slice(replica.position).flatMap((each) => each.hangs);
    return overlapping([...others, ...hangs], { from: from - 30_000, until: limit }).length > 0
      ? []
      : lateness(wait, limit);
  });
}
