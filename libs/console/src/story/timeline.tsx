import type { ReactElement } from 'react';
import type { TimelineItem } from './story-facts.ts';
import { Time } from '../shared/time.tsx';
import { withLocalTimes } from '../shared/words.ts';

export const Timeline = ({
  at: now,
  items,
}: {
  readonly items: readonly TimelineItem[];
  readonly at: string;
}): ReactElement => (
  <ol className="timeline">
    {items.map(({ at, replicas, text, tone, until }) => (
      <li key={`${at} ${replicas.join(' ')} ${text}`} className={tone}>
        <Time at={at} now={now} withSeconds />
        <i aria-hidden="true" />
        <p>
          {withLocalTimes(until === undefined ? text : `${text}, last at ${until}`, now)}{' '}
          {replicas.length > 0 && (
            <span>· {replicas.length > 2 ? `all ${replicas.length} replicas` : replicas.join(', ')}</span>
          )}
        </p>
      </li>
    ))}
  </ol>
);
