/** What the next shift must know. */
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { Link } from 'wouter';
import { copyText } from '../shared/clipboard.ts';
import { Button } from '../shared/controls.tsx';
import { PageHead, Pending, useParameters } from '../shared/page.tsx';
import { root } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { counted, formatTime, iso } from '../shared/words.ts';
import './handover.css';
import { loadOf } from './load.ts';
import { markdownOf } from './markdown.ts';
import { readFacts } from './read-facts.ts';
import { reportOf, type Entry, type Report, type Section } from './report.ts';
import { shiftOf } from './shift.ts';

const PERIODS = ['8h', '12h', '24h', '7d'];
const ENTRIES_SHOWN = 10;

export function Handover(): ReactElement {
  const [parameters, change] = useParameters();
  const since = parameters.get('since') ?? '12h';
  const {
    data: report,
    error,
    isPlaceholderData,
  } = useQuery({
    queryKey: ['handover', since],
    queryFn: async () => reportOf(await readFacts(shiftOf(since, Date.now()))),
    placeholderData: (previous) => previous,
    refetchInterval: 30_000,
    meta: { isCostly: true },
  });
  const addressOf = (path: string): string => location.origin + root + path.slice(1);
  return (
    <div className="page handover">
      <PageHead
        title="Handover"
        summary={
          report && <Words text={`The shift from ${iso(report.shift.since)} to ${iso(report.shift.now)}`} />
        }
      >
        {PERIODS.map((period) => (
          <Button key={period} aria-pressed={period === since} onClick={() => change({ since: period })}>
            {period}
          </Button>
        ))}
        <label>
          since
          <input
            className="input"
            type="time"
            key={PERIODS.includes(since) ? since : undefined}
            defaultValue={/^\d\d:\d\d$/.test(since) ? since : ''}
            onBlur={({ target }) => target.value !== '' && change({ since: target.value })}
            onKeyDown={({ currentTarget, key }) => key === 'Enter' && currentTarget.blur()}
          />
        </label>
        <Button
          className="button main"
          disabled={report === undefined || isPlaceholderData}
          onClick={() => report && void copyText(markdownOf(report, addressOf))}
        >
          Copy as Markdown
        </Button>
      </PageHead>
      {report === undefined ? <Pending what="the handover" error={error} /> : <Sections report={report} />}
    </div>
  );
}

const Sections = ({ report }: { readonly report: Report }): ReactElement => (
  <>
    {report.warnings.length > 0 && (
      <p className="notice">
        <Words text={report.warnings.join(' ')} />
      </p>
    )}
    <div className="handover-columns">
      <div>
        {report.open.map((section) => (
          <List key={section.title} section={section} />
        ))}
      </div>
      <div>
        <section>
          <h2>Messages per hour</h2>
          <Load report={report} />
        </section>
        {report.past.map((section) => (
          <List key={section.title} section={section} />
        ))}
      </div>
    </div>
  </>
);

function List({
  section: { empty, entries, isUnknown, note = '', title },
}: {
  readonly section: Section;
}): ReactElement {
  const [limit, setLimit] = useState(ENTRIES_SHOWN);
  return (
    <section aria-label={title}>
      <h2>
        {title}{' '}
        <span>
          <Words text={note} />
        </span>
      </h2>
      <div className="list">
        <ul>
          {entries.length === 0 && <li className={isUnknown ? 'warn-text' : 'dim'}>{empty}</li>}
          {entries.slice(0, limit).map((entry, index) => (
            <Row key={`${entry.href} ${index}`} entry={entry} />
          ))}
        </ul>
        {entries.length > limit && (
          <Button className="more" onClick={() => setLimit(Infinity)}>
            Show {entries.length - limit} more
          </Button>
        )}
      </div>
    </section>
  );
}

const Row = ({
  entry: { failure, figure, href, name, text, urgency, where },
}: {
  readonly entry: Entry;
}): ReactElement => (
  <li className={`handover-row ${urgency ?? ''}`}>
    {urgency !== undefined && <span className="severity" role="img" aria-label={urgency} title={urgency} />}
    <b>{href === undefined ? name : <Link href={href}>{name}</Link>}</b>
    {where !== undefined && <span className="handover-where">{where}</span>}
    <p>
      {text}
      {text && failure && <br />}
      {failure && <b className="bad">✕ {failure}</b>}
    </p>
    <span className="handover-figure">
      <Words text={figure} />
    </span>
  </li>
);

function Load({ report: { messages, shift } }: { readonly report: Report }): ReactElement {
  if (messages instanceof Error) return <p className="card warn-text">Unknown: {messages.message}</p>;
  const { hours, most, summary } = loadOf(messages, shift);
  const now = iso(shift.now);
  return (
    <div className="card handover-load">
      <p>
        <Words text={summary} />
      </p>
      <svg viewBox={`0 0 ${hours.length} 1`} preserveAspectRatio="none" aria-hidden="true">
        {hours.map(({ at, count }, index) => {
          const height = Math.max(0.04, count / most);
          return (
            count > 0 && (
              <rect key={at} x={index + 0.08} width="0.84" y={1 - height} height={height}>
                <title>{`${formatTime(at, now)}: ${counted(count, 'message')}`}</title>
              </rect>
            )
          );
        })}
      </svg>
      <p className="handover-axis">
        <Time at={hours[0]?.at ?? now} now={now} /> now
      </p>
    </div>
  );
}

/** Shows the times in a text as local times. */
const Words = ({ text }: { readonly text: string }): ReactElement => (
  <>
    {text
      .split(/(\d{4}-\d\d-\d\dT[\d:.]+Z)/)
      .map((part, index) => (index % 2 === 0 ? part : <Time key={index} at={part} now={iso(Date.now())} />))}
  </>
);
