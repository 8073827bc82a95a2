/** Shows an alert or a problem, and explains who was notified, who was not, and why. */
import { answerIfValid, getExplanation, getNotifications, getProblems, type ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { StoryAcks } from '../acks/story-acks.tsx';
import { useTake } from '../acks/take.ts';
import { targetOfAlert, targetOfProblems } from '../acks/target.ts';
import { TextLink } from '../shared/controls.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { useTitle } from '../shared/use-title.ts';
import { Actions } from '../shared/actions.tsx';
import { matchersOfLabels } from '../shared/view.ts';
import { matchersOfProblems } from '../silences/of-problems.ts';
import { useSilenceTarget } from '../silences/open.ts';
import { AlertList } from '../shared/alert-list.tsx';
import { useKeys } from '../shared/keys.ts';
import { nameOf, whereOf } from '../shared/problem.ts';
import { AlertActions, AlertPanels, AlertText } from './alert-parts.tsx';
import { Related } from './related.tsx';
import { useListAddress } from '../shared/use-view.ts';
import { ReceiverCards } from './receiver-cards.tsx';
import { Episodes, useEpisodes } from './episodes.tsx';
import { Routes } from './routes.tsx';
import { call, firstData } from '../shared/server.ts';
import { answerOf, receiverCards, timelineOf } from './story-facts.ts';
import { Time } from '../shared/time.tsx';
import { Timeline } from './timeline.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { useOwnRow } from './use-own-row.ts';
import { WhyNot } from './why-not.tsx';
import { counted, withLocalTimes } from '../shared/words.ts';

const EVERY_MS = 15_000;
/** The ledger is searched this far back. */
const LEDGER_MS = 7 * 24 * 3_600_000;

interface Props {
  readonly id: string;
  readonly kind: 'alert' | 'problem';
}

export const Story = ({ id, kind }: Props): ReactElement =>
  kind === 'problem' ? <ProblemStory id={id} /> : <StoryOf fingerprint={id} problem={undefined} />;

function ProblemStory({ id }: Pick<Props, 'id'>): ReactElement {
  const first = firstData.problems;
  const { data, error } = useEndpoint(
    getProblems,
    { key: id, suppressed: true },
    { refetchInterval: EVERY_MS, ...(first && { initialData: first }) },
  );
  const [problem] = data?.problems ?? [];
  if (problem !== undefined)
    return (
      <>
        <UpdateErrors of={{ 'this problem': error }} />
        <StoryOf fingerprint={problem.example} problem={problem} />
      </>
    );
  if (error !== null) return <p className="message bad">Cannot read this problem: {error.message}</p>;
  return data === undefined ? <p className="message">Loading…</p> : <EndedProblem id={id} />;
}

/** Links to a problem are often opened when it is over. They show the story of the alert that fired last. */
function EndedProblem({ id }: Pick<Props, 'id'>): ReactElement {
  const { data, error } = useEpisodes({ problem: id });
  const [episode] = data?.episodes ?? [];
  if (episode !== undefined) return <StoryOf fingerprint={episode.fingerprint} problem={undefined} />;
  return (
    <div className="story">
      <h1>{data === undefined ? 'This problem is not in the list' : 'This link is outdated'}</h1>
      <UpdateErrors of={{ 'its history': error }} />
      <p className="dim">
        {data !== undefined &&
          'No alert of the last 30 days belongs to it. Either the problem ended earlier, or the grouping has changed and its alerts may still fire. '}
        <TextLink href="/">What is broken now</TextLink>
      </p>
    </div>
  );
}

function StoryOf({
  fingerprint,
  problem,
}: {
  readonly fingerprint: string;
  readonly problem: ShownProblem | undefined;
}): ReactElement {
  const [, navigate] = useLocation();
  const list = useListAddress();
  const { data: explanation, error } = useEndpoint(
    getExplanation,
    { fingerprint, replicas: 'all' },
    {
      refetchInterval: EVERY_MS,
      initialData: () => answerIfValid(getExplanation, firstData.explanation),
      initialDataUpdatedAt: 0,
    },
  );
  const { data: ledger, error: ledgerError } = useEndpoint(
    getNotifications,
    { fingerprint },
    {
      queryFn: () =>
        call(getNotifications, {
          fingerprint,
          from: new Date(Date.now() - LEDGER_MS).toISOString(),
          limit: 50,
        }),
      refetchInterval: EVERY_MS,
      initialData: () => answerIfValid(getNotifications, firstData.notifications),
      initialDataUpdatedAt: 0,
    },
  );
  const labels = problem?.labels ?? explanation?.alert.labels ?? {};
  const name = problem === undefined ? (labels['alertname'] ?? 'Alert') : nameOf(problem);
  const target = problem === undefined ? targetOfAlert(explanation) : targetOfProblems([problem]);
  const ownRow = useOwnRow(problem === undefined ? explanation?.alert : undefined);
  const take = useTake();
  useKeys({ Escape: () => navigate(list), a: () => take(target) });
  useSilenceTarget(() => [problem === undefined ? matchersOfLabels(labels) : matchersOfProblems([problem])]);
  useTitle(name);
  if (explanation === undefined)
    return error === null ? (
      <p className="message">Loading…</p>
    ) : (
      <p className="message bad">Cannot explain this alert: {error.message}</p>
    );

  const notifications = ledger?.notifications ?? [];
  const cards = receiverCards(explanation, notifications, (problem ?? ownRow)?.receivers);
  const { alert, at } = explanation;
  const since = problem?.since ?? alert.startsAt;
  const hasEnded = alert.state === 'resolved';
  const missing = new Set([...(explanation.missingReplicas ?? []), ...(ledger?.missingReplicas ?? [])]);
  return (
    <div className={`story ${hasEnded ? 'info' : (problem?.urgency ?? alert.urgency)}`}>
      <p className="crumbs">
        <Link href={list}>Now</Link> / {problem === undefined ? 'one alert' : `${name} ${whereOf(problem)}`}
      </p>
      <h1>
        <span className="severity" />
        {name}
        <span>
          {hasEnded ? 'has ended' : 'firing'}
          {since !== null && (hasEnded ? '; it fired from ' : ' since ')}
          {since !== null && <Time at={since} now={at} />}
          {hasEnded && alert.endsAt !== null && (
            <>
              {' '}
              to <Time at={alert.endsAt} now={at} />
            </>
          )}
        </span>
      </h1>
      <AlertText alert={alert} problem={problem}>
        {problem === undefined ? (
          <AlertActions alert={alert} target={target} />
        ) : (
          <Actions problem={problem} isStory />
        )}
      </AlertText>
      <StoryAcks explanation={explanation} />
      <UpdateErrors of={{ 'this explanation': error, 'the notifications': ledgerError }} />
      <h2 className="answer">{withLocalTimes(answerOf(cards, explanation.summary), at)}</h2>
      {alert.isHeldInOutage && (
        <p className="dim">
          The alert is held because its data source has an outage, so the problem itself may be over.
        </p>
      )}
      {alert.silentSender && (
        <p className="dim">
          Its sender {alert.silentSender.origin} is silent, so nobody knows whether the problem is over.
        </p>
      )}
      <ReceiverCards cards={cards} at={at} />
      <AlertPanels alert={alert} at={at}>
        <Related explanation={explanation} notifications={notifications} />
      </AlertPanels>
      <div className="columns-2">
        <section>
          <h2>What happened</h2>
          <Timeline items={timelineOf(explanation, notifications)} at={at} />
          {missing.size > 0 && (
            <p className="missing">
              {[...missing].join(', ')} did not answer, so what {missing.size === 1 ? 'it has' : 'they have'}{' '}
              done is missing here.
            </p>
          )}
        </section>
        <section>
          <h2>Why these receivers</h2>
          <Routes routing={explanation.routing} />
          <WhyNot fingerprint={fingerprint} at={at} />
          <Episodes fingerprint={fingerprint} at={at} />
        </section>
      </div>
      {problem !== undefined && problem.differing.length > 0 && (
        <section className="its-alerts">
          <h2>{counted(problem.firing + problem.inhibited + problem.silenced, 'alert')}</h2>
          <AlertList problem={problem} at={at} />
        </section>
      )}
    </div>
  );
}
