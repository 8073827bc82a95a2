/** The silences that start within two weeks, by day in the time zone of the reader. */
import type { ShownRecurringSilence, ShownSilence } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Time } from '../shared/time.tsx';
import { formatAge } from '../shared/words.ts';
import { editRecurring, editSilence } from './open.ts';

const DAYS = 14;
const ENTRIES_OF_DAY = 5;
const dayName = new Intl.DateTimeFormat('en-US', { weekday: 'short', month: 'short', day: 'numeric' });

interface Props {
  readonly silences: readonly ShownSilence[];
  readonly recurring: readonly ShownRecurringSilence[];
  readonly now: number;
}

interface Entry extends Pick<ShownSilence, 'id' | 'startsAt' | 'endsAt' | 'comment' | 'recurringID'> {
  readonly open: () => void;
}

/** An occurrence that exists already may have been edited, so it replaces its window. */
function entriesOf({ silences, recurring, now }: Props): readonly Entry[] {
  const entries = new Map<string, Entry>();
  for (const { id: recurringID, comment, upcoming } of recurring)
    for (const { silenceID: id, ...times } of upcoming)
      entries.set(id, { id, recurringID, comment, open: () => editRecurring(recurringID), ...times });
  for (const silence of silences)
    if (silence.status.state === 'pending')
      entries.set(silence.id, { open: () => editSilence(silence.id), ...silence });
  return [...entries.values()]
    .filter(({ startsAt }) => Date.parse(startsAt) > now)
    .sort((a, b) => Date.parse(a.startsAt) - Date.parse(b.startsAt));
}

export function Calendar(props: Props): ReactElement | null {
  const entries = entriesOf(props);
  const days = Array.from({ length: DAYS }, (_, index) => {
    const date = new Date(props.now);
    date.setHours(24 * index + 12);
    const starting = entries.filter(
      ({ startsAt }) => new Date(startsAt).toDateString() === date.toDateString(),
    );
    return { name: index === 0 ? 'Today' : dayName.format(date), starting };
  });
  if (days.every(({ starting }) => starting.length === 0)) return null;
  return (
    <section>
      <h2>
        Upcoming<span>in your local time; ↻ is recurring</span>
      </h2>
      <ol className="silence-calendar">
        {days.map(({ name, starting }) => (
          <li key={name} className={starting.length === 0 ? 'not-phone' : undefined}>
            <h3>{name}</h3>
            {starting.slice(0, ENTRIES_OF_DAY).map(({ id, startsAt, endsAt, comment, recurringID, open }) => (
              <button
                key={id}
                type="button"
                className={recurringID === undefined ? 'once' : undefined}
                title={comment}
                onClick={open}
              >
                <Time at={startsAt} now={startsAt} strong />{' '}
                {formatAge(Date.parse(endsAt) - Date.parse(startsAt))} {recurringID === undefined ? '·' : '↻'}{' '}
                {comment}
              </button>
            ))}
            {starting.length > ENTRIES_OF_DAY && (
              <p className="dim">{starting.length - ENTRIES_OF_DAY} more</p>
            )}
          </li>
        ))}
      </ol>
    </section>
  );
}
