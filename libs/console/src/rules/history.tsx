import type { InstanceEvaluation } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { Button, Table } from '../shared/controls.tsx';
import { Blank, Pending } from '../shared/page.tsx';
import { useAnswer } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import type { Labels } from '../shared/words.ts';
import { OWN_PACE, State, type PastProps } from './parts.tsx';
import { formatValues, ownLabels, reasonOf, stateOf } from './rule-words.ts';

const FIRST_CHANGES = 10;
const CHANGES_MAX = 50;

interface Change extends Pick<InstanceEvaluation, 'values'> {
  readonly previous: string;
  readonly current: string;
  readonly error?: string;
  readonly labels: Labels;
}

/** The scheduler answers with a data frame, as Grafana does. */
interface Frame {
  readonly data: { readonly values: readonly [times: readonly number[], changes: readonly Change[]] };
}

export function History({ at, id, labels }: PastProps): ReactElement {
  const [shown, setShown] = useState(FIRST_CHANGES);
  const path = `/api/v1/rules/history?ruleUID=${id}&from=0&limit=${CHANGES_MAX}`;
  const { data, error } = useAnswer<Frame>(path, { refetchInterval: 15_000, ...OWN_PACE });
  const [times, changes] = data?.data.values ?? [[], []];
  return (
    <section>
      <h2>
        History <span>the latest changes of state</span>
      </h2>
      <div className="list">
        {data === undefined ? (
          <Pending what="the history" error={error} />
        ) : (
          changes.length === 0 && <Blank title="No change is recorded" />
        )}
        <Table>
          {changes.slice(0, shown).map((change, index) => (
            <tr key={index} title={`${change.previous} → ${change.current} ${change.error ?? ''}`}>
              <td className="dim">
                <Time at={new Date(times[index] ?? 0).toISOString()} now={at} withSeconds />
              </td>
              <td>
                <State state={stateOf({ state: change.current, error: change.error })} />
              </td>
              <td className="fill mono">{ownLabels(change.labels, labels)}</td>
              <td className="right dim not-phone">
                {reasonOf(change.current) ?? formatValues(change.values)}
              </td>
            </tr>
          ))}
        </Table>
        {changes.length > shown && (
          <Button className="more" onClick={() => setShown(CHANGES_MAX)}>
            Show older ones
          </Button>
        )}
      </div>
    </section>
  );
}
