import type { ProblemPage, ReceiverHealth, ReceiversHealth } from '@tocsin/api';
import type { ReactElement } from 'react';
import type { Doubt } from '../shared/assurance.ts';
import { TextLink } from '../shared/controls.tsx';
import { isFailing } from '../shared/receiver-words.ts';
import { undeliveredTo } from '../shared/notified.ts';
import { shortError } from '../shared/problem.ts';
import { Time } from '../shared/time.tsx';
import { counted, listed } from '../shared/words.ts';

const SHOWN_MAX = 3;

/** A line for each reason why the problems on this page may not be all. */
export const Doubts = ({ doubts }: { readonly doubts: readonly Doubt[] }): readonly ReactElement[] =>
  doubts.map(({ place, text, title }) => (
    <div key={text} className="trouble doubt">
      <span>
        <b className="warn-text">! {title}.</b> {text}.
      </span>
      <TextLink href={`/${place.toLowerCase()}`}>{place}</TextLink>
    </div>
  ));

/** One line about what does not work in Tocsin itself. Nothing if all is well. */
export function Trouble({
  health,
  isIncomplete,
  missing,
  page,
}: {
  readonly page: ProblemPage;
  readonly health: ReceiversHealth | undefined;
  /** Names of the missing replicas. */
  readonly missing: readonly string[];
  readonly isIncomplete: boolean;
}): ReactElement | null {
  const failing = (health?.receivers ?? []).filter(isFailing);
  if (failing.length === 0 && missing.length === 0 && !isIncomplete) return null;
  const others = failing.length - SHOWN_MAX;
  return (
    <section className="trouble" aria-label="Trouble with notifications">
      {failing.length > 0 && (
        <b>{failing.length === 1 ? '1 failing receiver' : `${failing.length} failing receivers`}</b>
      )}
      {failing.slice(0, SHOWN_MAX).map((each) => (
        <Failure key={`${each.receiver}/${each.integration}/${each.index}`} health={each} page={page} />
      ))}
      {others > 0 && <span>and {counted(others, 'other')}</span>}
      {missing.length > 0 && (
        <span>
          <b>{listed(missing)}</b> {missing.length === 1 ? 'is' : 'are'} missing
        </span>
      )}
      {isIncomplete && (
        <span>
          <b>Alerts may be missing here</b>, because this replica is still fetching them from the others
        </span>
      )}
      <TextLink href={failing.length > 0 ? '/delivery' : '/cluster'}>
        {failing.length > 0 ? 'Delivery' : 'Cluster'}
      </TextLink>
    </section>
  );
}

function Failure({
  health,
  page,
}: {
  readonly health: ReceiverHealth;
  readonly page: ProblemPage;
}): ReactElement {
  const { error, failingSince, pausedUntil, receiver, state, statusCode } = health;
  const alerts = undeliveredTo(receiver, page.problems);
  return (
    <span title={error}>
      <b>{receiver}</b>{' '}
      {state === 'refused' ? 'rejecting messages' : state === 'paused' ? 'asked to wait' : 'failing'}
      {pausedUntil !== null ? (
        <>
          {' '}
          until <Time at={pausedUntil} now={page.at} />
        </>
      ) : (
        failingSince !== null && (
          <>
            {' '}
            since <Time at={failingSince} now={page.at} />
          </>
        )
      )}
      {error !== '' && `: ${shortError(error, statusCode)}`}
      {alerts > 0 &&
        `, ${page.problems.length < page.counts.problems ? 'at least ' : ''}${counted(alerts, 'alert')} not delivered`}
    </span>
  );
}
