import { getMessagesByHour } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Pending } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { counted, formatCount, formatTime, listed } from '../shared/words.ts';
import { dayName, sumsByDay, type Day } from './days.ts';

/** More labels do not fit on a phone. */
const LABELS_MAX = 7;

export function MessageChart({
  chosen,
  days,
  filter,
  onChoose,
}: {
  readonly days: readonly Day[];
  readonly filter: readonly string[];
  readonly chosen: Day | undefined;
  readonly onChoose: (day: Day) => void;
}): ReactElement {
  const { data, error } = useEndpoint(
    getMessagesByHour,
    { from: days[0]?.from.toISOString(), filter },
    { refetchInterval: false, staleTime: 60_000, meta: { isCostly: true } },
  );
  const sums = sumsByDay(days, data?.hours ?? []);
  const highest = Math.max(1, ...sums);
  const step = Math.ceil(days.length / LABELS_MAX);
  return (
    <section>
      <h2>
        Messages per day{' '}
        {data && (
          <span>
            {formatCount(sums.reduce((all, each) => all + each, 0))}{' '}
            {filter.length === 0 ? 'in all' : 'about matching alerts'}
          </span>
        )}
      </h2>
      {data === undefined ? (
        <Pending what="the messages" error={error} />
      ) : (
        <div className="card">
          <UpdateErrors of={{ 'the messages': error }} />
          {data.missingReplicas.length > 0 && (
            <p className="warn-text">
              {listed(data.missingReplicas)} did not answer, so messages may be missing.
            </p>
          )}
          {data.incompleteBefore !== undefined && (
            <p className="warn-text">
              A limit was reached, so the counts before{' '}
              {formatTime(data.incompleteBefore, new Date().toISOString())} are too low.
            </p>
          )}
          <div className={step === 1 ? 'history-chart' : 'history-chart dense'}>
            {days.map((day, index) => {
              const sum = sums[index] ?? 0;
              const text = `${dayName(day)}: ${counted(sum, 'message')}`;
              return (
                <button
                  key={day.from.getTime()}
                  type="button"
                  title={text}
                  aria-label={text}
                  aria-pressed={day === chosen}
                  onClick={() => onChoose(day)}
                >
                  <b className={sum === highest ? 'highest' : undefined}>{compact.format(sum)}</b>
                  <i style={{ height: sum === 0 ? 0 : Math.max(2, (100 * sum) / highest) }} />
                  <span>{(days.length - 1 - index) % step === 0 && dayName(day)}</span>
                </button>
              );
            })}
          </div>
        </div>
      )}
    </section>
  );
}

const compact = new Intl.NumberFormat('en-US', { notation: 'compact' });
