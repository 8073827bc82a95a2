/** Which alerts fired in the last 30 days, and how many messages people got. */
import { useEffect, useState, type ReactElement } from 'react';
import { Button, Form, TextInput } from '../shared/controls.tsx';
import { useNow } from '../shared/live.ts';
import { PageHead, useParameters } from '../shared/page.tsx';
import { isMatcher, matcher, matchersOf, receiverPattern } from '../shared/view.ts';
import { dayName, daysUntil } from './days.ts';
import './history.css';
import { MessageChart } from './message-chart.tsx';
import { Noise } from './noise.tsx';
import { PastAlerts } from './past-alerts.tsx';

const PERIODS = [7, 14, 30];

export function History(): ReactElement {
  const [parameters, change] = useParameters();
  const now = new Date(useNow(60_000));
  const count = PERIODS.find((each) => String(each) === parameters.get('days')) ?? 7;
  const days = daysUntil(now, count);
  const chosen = days.find(({ from }) => from.toISOString() === parameters.get('day'));
  const typed = parameters.get('search') ?? '';
  const [draft, setDraft] = useState(typed);
  useEffect(() => setDraft(typed), [typed]);
  const filter = filterOf(typed);
  const from = (chosen ?? days[0])?.from.toISOString();
  const to = chosen && new Date(chosen.to.getTime() - 1).toISOString();
  return (
    <div className="page">
      <PageHead title="History" summary="Which alerts fired, and how many messages people got">
        {PERIODS.map((period) => (
          <Button
            key={period}
            aria-pressed={period === count}
            onClick={() => change({ days: String(period), day: '' })}
          >
            {period} days
          </Button>
        ))}
      </PageHead>
      <Form className="toolbar history-search" role="search" onSubmit={() => change({ search: draft })}>
        <TextInput
          type="search"
          aria-label="Search past alerts"
          placeholder={'A name, or team="search"'}
          value={draft}
          onText={(text) => {
            setDraft(text);
            if (text === '') change({ search: '' });
          }}
        />
        <button type="submit" className="button">
          Search
        </button>
      </Form>
      <MessageChart
        days={days}
        filter={filter}
        chosen={chosen}
        onChoose={(day) => change({ day: day === chosen ? '' : day.from.toISOString() })}
      />
      <Noise days={count} />
      <PastAlerts
        key={JSON.stringify([filter, from, to])}
        search={{ filter, from, to }}
        period={chosen === undefined ? `in ${count} days` : `on ${dayName(chosen)}`}
        now={now.toISOString()}
      />
    </div>
  );
}

/** Plain words search the names of alerts. */
function filterOf(typed: string): readonly string[] {
  if (isMatcher(typed) || typed.trim() === '') return matchersOf(typed);
  return [matcher('alertname', `(?i).*${receiverPattern(typed.trim())}.*`, '=~')];
}
