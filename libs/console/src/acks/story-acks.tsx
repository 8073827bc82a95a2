import type { Explanation } from '@tocsin/api';
import type { ReactElement } from 'react';
import { withLocalTimes } from '../shared/words.ts';

/** Says who has acknowledged the alert, and when it escalates to whom. */
export function StoryAcks({
  explanation: { acknowledgement, at, escalations = [] },
}: {
  readonly explanation: Explanation;
}): ReactElement | null {
  const sentences = new Set([acknowledgement ?? [], escalations].flat().map(({ text }) => text));
  return sentences.size === 0 ? null : (
    <p className="ack-facts">{withLocalTimes([...sentences].join(' '), at)}</p>
  );
}
