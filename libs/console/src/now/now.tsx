/** What is broken, since when, what probably caused it, and who was notified. */
import { useQuery } from '@tanstack/react-query';
import { getProblems, pathOf, type Arguments } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useEndpoint } from '../shared/queries.ts';
import { useTitle } from '../shared/use-title.ts';
import { Figures } from './figures.tsx';
import { Facets } from './facets.tsx';
import { PROBLEMS_OF_NAME } from '../shared/live.ts';
import { LeadCard } from './lead-card.tsx';
import { ProblemList } from './problem-list.tsx';
import { Quiet } from './quiet.tsx';
import { Recent } from './recent.tsx';
import { useReceiverHealth } from '../shared/receiver-health.ts';
import { replicasQuery } from '../shared/replicas.ts';
import { firstData } from '../shared/server.ts';
import { Doubts, Trouble } from './trouble.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { useAssurance } from '../shared/use-assurance.ts';
import { useSettled } from '../shared/use-settled.ts';
import { useRememberedView, useView } from '../shared/use-view.ts';
import { selectionOf, type View } from '../shared/view.ts';

/** Changes are reported, so that regular requests only have to catch what was missed. */
const PROBLEMS_EVERY_MS = 15_000;
const PROBLEMS_MAX = 100;
/** The server chooses the labels, because it has counted them for the first view. */
const facetLabels = (firstData.problems?.facets ?? []).map(({ label }) => label);

const problemsOf = (view: View): Arguments<typeof getProblems> => ({
  ...selectionOf(view),
  suppressed: view.suppressed,
  groupBy: view.groupBy,
  sort: view.sort,
  facets: facetLabels,
  fold:
    view.groupBy !== undefined || view.filters.some((filter) => filter.startsWith('alertname="'))
      ? 0
      : PROBLEMS_OF_NAME,
  limit: PROBLEMS_MAX,
});

export function Now(): ReactElement {
  const [view, change] = useView();
  useRememberedView(view);
  const words = useSettled(view.words);
  const wanted = problemsOf({ ...view, words });
  const first = firstData.problems;
  const {
    data: page,
    error,
    isPlaceholderData,
  } = useEndpoint(getProblems, wanted, {
    refetchInterval: PROBLEMS_EVERY_MS,
    refetchIntervalInBackground: true,
    placeholderData: (previous) => previous,
    ...(first
      ? {
          initialData: first,
          initialDataUpdatedAt: first.problems.length === first.counts.problems ? Date.now() : 0,
        }
      : {}),
  });
  const { data: health, error: healthError } = useReceiverHealth();
  const { data: replicas } = useQuery(replicasQuery);
  const { doubts, quiet } = useAssurance(error ?? page);
  useTitle('Now', { data: page, error });

  // The previous list stays until the next one arrives, but only if it does not look like "nothing fires".
  const isLoading = page === undefined || (isPlaceholderData && page.problems.length === 0);
  if (isLoading)
    return error === null ? (
      <p className="message">Loading…</p>
    ) : (
      <p className="message bad">Cannot read the problems: {error.message}</p>
    );
  const isFiltered = view.filters.length > 0 || view.receiver !== '' || words !== '' || view.suppressed;
  const isCalm = !isFiltered && page.problems.length === 0;
  const { isIncomplete = false, missing = [] } = replicas ?? {};
  return (
    <>
      <div className="head">
        {/* The likely cause, or what can be said without one, always has this place, so that nothing moves. */}
        {isCalm ? <Quiet page={page} health={health} quiet={quiet} /> : <LeadCard page={page} />}
        <Figures page={page} view={{ ...view, words }} />
      </div>
      <Doubts doubts={doubts.filter((doubt) => !isCalm || doubt !== quiet.doubt)} />
      <Trouble page={page} health={health} missing={missing} isIncomplete={isIncomplete} />
      <UpdateErrors of={{ 'the problems': error, 'the state of the receivers': healthError }} />
      {isCalm ? (
        <Recent at={page.at} />
      ) : (
        <div className="body">
          <Facets page={page} view={view} change={change} />
          <ProblemList
            page={page}
            view={view}
            change={change}
            key={pathOf(getProblems, selectionOf({ ...view, words }))}
          />
        </div>
      )}
    </>
  );
}
