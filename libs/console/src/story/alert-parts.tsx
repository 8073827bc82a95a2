/** The parts of a story that show the alert itself: its texts, labels, links and chart. */
import type { AlertFacts, ShownProblem } from '@tocsin/api';
import { lazy, Suspense, useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useMe } from '../access/use-me.ts';
import { TakeButton } from '../acks/take-button.tsx';
import type { AckTarget } from '../acks/target.ts';
import { Button, TextButton, TextLink } from '../shared/controls.tsx';
import { DASHBOARDS, linkOf, RUNBOOKS } from '../shared/problem.ts';
import { hasSchedulers, isBehindGateway } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { alertsAddress, matcher, matchersOfLabels } from '../shared/view.ts';
import { counted } from '../shared/words.ts';
import { openSilence } from '../silences/open.ts';
import { arranged, grafanaPanel, webAddress, withLinks } from './alert-words.ts';
import './alert.css';

const ChartOfAlert = lazy(async () => ({ default: (await import('./alert-chart.tsx')).ChartOfAlert }));

/** An alert may have a thousand labels and annotations of any length. More than this is shown on request. */
const SHOWN = { characters: 500, lines: 6, annotations: 12, labels: 30 };

const More = ({ children, show }: { readonly children: string; readonly show: () => void }): ReactElement => (
  <TextButton onClick={show}>{children}</TextButton>
);

function LinkedText({ text }: { readonly text: string }): ReactElement {
  const [isWhole, setWhole] = useState(false);
  const start = text.slice(0, SHOWN.characters).split('\n', SHOWN.lines).join('\n');
  const end = isWhole || start.length >= text.trimEnd().length ? Infinity : start.length;
  let length = 0;
  // The links are found in the whole text, because half of an address leads elsewhere.
  const parts = withLinks(text).map(({ href, text: part }, index) => {
    const shown = part.slice(0, Math.max(0, end - length));
    length += part.length;
    return href === undefined || shown === '' ? (
      shown
    ) : (
      <a key={index} className="link" href={href} target="_blank" rel="noreferrer">
        {shown}
      </a>
    );
  });
  return (
    <>
      <bdi>{parts}</bdi>
      {end < Infinity && '… '}
      {end < Infinity && <More show={() => setWhole(true)}>Show all</More>}
    </>
  );
}

/**
 * For a problem with several alerts, it says whose texts these are. The children are buttons. They come before the
 * description, so that a phone shows them without scrolling.
 */
export function AlertText({
  alert,
  children,
  problem,
}: {
  readonly children: ReactNode;
  readonly alert: AlertFacts;
  readonly problem?: ShownProblem | undefined;
}): ReactElement {
  const [limit, setLimit] = useState(SHOWN.labels);
  const { description, summary } = arranged(alert.annotations ?? {});
  const labels = Object.entries(problem?.commonLabels ?? alert.labels).filter(
    ([name]) => name !== 'alertname',
  );
  const own = problem?.differing.flatMap((name) =>
    Object.hasOwn(alert.labels, name) ? `${name}=${alert.labels[name]}` : [],
  );
  return (
    <div className="alert-text">
      {problem !== undefined && problem.differing.length > 0 && (
        <p className="dim">
          This page follows one of {counted(problem.firing + problem.inhibited + problem.silenced, 'alert')}:{' '}
          <TextLink href={`/alerts/${alert.fingerprint}`}>
            {own?.slice(0, 4).join(' ') || alert.fingerprint}
          </TextLink>
        </p>
      )}
      {summary !== '' && (
        <p className="alert-summary">
          <LinkedText text={summary} />
        </p>
      )}
      {children}
      {description !== '' && (
        <p>
          <LinkedText text={description} />
        </p>
      )}
      <div className="labels">
        {labels.slice(0, limit).map(([name, value]) => (
          <Link key={name} href={alertsAddress({ filters: [matcher(name, value)] })}>
            {name} <b>{value}</b>
          </Link>
        ))}
        {labels.length > limit && <More show={() => setLimit(Infinity)}>Show all labels</More>}
      </div>
    </div>
  );
}

export function AlertActions({
  alert: { annotations = {}, labels, source },
  target,
}: {
  readonly alert: AlertFacts;
  readonly target: AckTarget | undefined;
}): ReactElement {
  const links = {
    Runbook: linkOf(annotations, RUNBOOKS),
    Dashboard: linkOf(annotations, DASHBOARDS) ?? grafanaPanel(annotations, source ?? ''),
  };
  const maySilence = useMe().may('respond', labels);
  return (
    <p className="actions">
      {target !== undefined && <TakeButton target={target} hasKey />}
      {Object.entries(links).map(
        ([name, href]) =>
          href !== undefined && (
            <a key={name} className="button" href={href} target="_blank" rel="noreferrer">
              {name}
            </a>
          ),
      )}
      {maySilence && (
        <Button onClick={() => openSilence([matchersOfLabels(labels)])}>
          Silence<kbd aria-hidden="true">s</kbd>
        </Button>
      )}
    </p>
  );
}

export const Fact = ({
  children,
  name,
}: {
  readonly name: string;
  readonly children: ReactNode;
}): ReactElement => (
  <div>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </div>
);

/** The query of such a link is long and unreadable. */
const Source = ({ link }: { readonly link: string }): ReactElement =>
  webAddress(link) === undefined ? (
    <LinkedText text={link} />
  ) : (
    <a className="link" href={link} target="_blank" rel="noreferrer">
      <bdi>{link.replace(/\?.*/, '?…').slice(0, SHOWN.characters)}</bdi>
    </a>
  );

/** The chart, and beside it the other facts. The children are further rows of `Fact`. */
export function AlertPanels({
  alert,
  at,
  children,
}: {
  readonly alert: AlertFacts;
  readonly at: string;
  readonly children: ReactNode;
}): ReactElement {
  const [limit, setLimit] = useState(SHOWN.annotations);
  const { annotations, fingerprint, source, state, updatedAt } = alert;
  const { others } = arranged(annotations ?? {});
  return (
    <div className="alert-panels">
      {hasSchedulers && (
        <Suspense fallback={<section className="card alert-chart" />}>
          <ChartOfAlert key={fingerprint} alert={alert} at={at} />
        </Suspense>
      )}
      <section className="card">
        <h2>Details</h2>
        <dl className="alert-facts">
          {children}
          {others.slice(0, limit).map(([name, text]) => (
            <Fact key={name} name={name}>
              <LinkedText text={text} />
            </Fact>
          ))}
          {others.length > limit && (
            <Fact name={`${others.length - limit} more`}>
              <More show={() => setLimit(Infinity)}>Show all annotations</More>
            </Fact>
          )}
          {annotations === undefined ? (
            <Fact name="Annotations">
              {state === 'firing'
                ? 'This replica does not report them.'
                : 'They are not kept after an alert has ended.'}
            </Fact>
          ) : (
            <Fact name="Source">{source ? <Source link={source} /> : 'The sender gave no link.'}</Fact>
          )}
          {updatedAt !== null && (
            <Fact name="Last received">
              <Time at={updatedAt} now={at} withSeconds />
            </Fact>
          )}
          <Fact name="Fingerprint">
            <span className="mono">{fingerprint}</span>
          </Fact>
          {!hasSchedulers && (
            <Fact name="No chart">
              {isBehindGateway
                ? 'Charts need a scheduler with a data source, and this cluster has none.'
                : 'An alertmanager has no data sources. The gateway draws charts if it knows a scheduler.'}
            </Fact>
          )}
        </dl>
      </section>
    </div>
  );
}
