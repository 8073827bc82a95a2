/** What the silence would hide. The counts follow every change of a matcher. */
import type { UseQueryResult } from '@tanstack/react-query';
import { getProblems, getSilenceImpact, type SilenceImpact } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Button } from '../shared/controls.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { matcher } from '../shared/view.ts';
import { counted, formatCount } from '../shared/words.ts';
import { withMatchers, type Draft } from './draft.ts';
import { focusEmptyField } from './focus.ts';
import type { MatcherLists } from './open.ts';
import { spreadOf, warningsOf } from './words.ts';

export function useImpact(lists: MatcherLists): UseQueryResult<SilenceImpact> {
  const { data, isFetched } = useEndpoint(getProblems, { limit: 0 });
  const given = { matchers: lists.map((list) => list.join(',')), fingerprint: data?.cause?.problem.example };
  return useEndpoint(getSilenceImpact, given, {
    enabled: isFetched,
    placeholderData: (previous) => previous,
  });
}

export function ImpactSummary({
  impact,
  draft,
}: {
  readonly impact: UseQueryResult<SilenceImpact>;
  readonly draft: Draft;
}): ReactElement {
  const { data, error, isPlaceholderData } = impact;
  return (
    <div className="silence-impact" role="status" aria-busy={isPlaceholderData}>
      {draft.lists.flat().length === 0 ? (
        <p className="dim">Add a matcher to see what the silence would hide.</p>
      ) : error !== null ? (
        <p className="warn-text">! It is unknown what this would hide: {error.message}</p>
      ) : (
        data && (
          <>
            <p>
              <strong>
                {counted(data.alerts, 'alert')}
                {data.critical > 0 && <span className="bad"> · {formatCount(data.critical)} critical</span>}
              </strong>{' '}
              <span className="dim">{spreadOf(data)}</span>
            </p>
            {[data.refusal, ...warningsOf(data, draft)].filter(Boolean).map((warning) => (
              <p key={warning} className="warn-text">
                ! {warning}
              </p>
            ))}
          </>
        )
      )}
    </div>
  );
}

interface DetailsProps {
  readonly impact: SilenceImpact;
  readonly lists: MatcherLists;
  readonly onChange: (lists: MatcherLists) => void;
}

export function ImpactDetails({
  impact: { alerts, common, names },
  lists,
  onChange,
}: DetailsProps): ReactElement | null {
  if (alerts === 0) return null;
  const choose = (chosen: MatcherLists): void => {
    onChange(chosen);
    focusEmptyField();
  };
  const labels = common.map(({ name, value, alone }) => ({ text: matcher(name, value), alone }));
  return (
    <div className="silence-details">
      <div className="field">
        <span>It hides</span>
        <ul className="silence-lines">
          {names.map(({ name, alerts: count }) => (
            <li key={name}>
              <b>{name}</b>
              {formatCount(count)}
            </li>
          ))}
        </ul>
      </div>
      <div className="field">
        {labels.length > 0 && <span>Labels that all of them have</span>}
        <ul className="silence-lines">
          {labels.map(({ text, alone }) => (
            <li key={text}>
              <span className="mono">{text}</span>
              {!lists.every((list) => list.includes(text)) && (
                <Button className="button small" onClick={() => choose(withMatchers(lists, [text]))}>
                  Add
                </Button>
              )}
              <Button className="button small silence-only" onClick={() => choose([[text]])}>
                Only this: {counted(alone, 'alert')}
              </Button>
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}
