/** Shows the schedulers side by side, so that one that disagrees stands out. */
import type { InstanceEvaluation, RulePage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { TextInput, TextLink } from '../shared/controls.tsx';
import { Blank, useParameters } from '../shared/page.tsx';
import { alertsAddress, matchersOfLabels } from '../shared/view.ts';
import { formatCount, formatTime } from '../shared/words.ts';
import { LastEvaluation, State } from './parts.tsx';
import { formatMs, formatValues, ownLabels, reasonOf, stateOf, stateWord } from './rule-words.ts';

export function Instances({ page }: { readonly page: RulePage }): ReactElement {
  const { at, definition, evaluators, instanceCount, instances } = page;
  const [parameters, change] = useParameters();
  const search = parameters.get('instance');
  const isCut = instances.length < instanceCount;
  return (
    <section>
      <h2>
        Instances{' '}
        <span>
          {isCut && `${instances.length} of ${formatCount(instanceCount)}, with `}the last ten evaluations on
          each scheduler
        </span>
      </h2>
      <div className="list rule-instances" role="group" aria-label="Instances" tabIndex={0}>
        <table className="table">
          <thead>
            <tr>
              <td className="fill">
                <TextInput
                  type="search"
                  aria-label="Find an instance"
                  placeholder="Find an instance"
                  defaultValue={search ?? ''}
                  onText={(text) => change({ instance: text })}
                />
              </td>
              {evaluators.map((each) => (
                <th key={each.scheduler} title={each.error}>
                  <b>{each.scheduler}</b> <State state={each.state} />
                  <br />
                  <LastEvaluation rule={each} at={at} />
                  {each.lastEvaluation !== null &&
                    each.state !== 'paused' &&
                    `, in ${formatMs(each.durationMs)}`}
                  {each.hasOtherDefinition && <p className="warn-text">has another version of the rule</p>}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {instances.map(({ evaluations, labels }) => (
              <tr key={JSON.stringify(labels)}>
                <td className="fill mono" title={ownLabels(labels)}>
                  {evaluations.some(isFiring) ? (
                    <TextLink href={alertsAddress({ filters: matchersOfLabels(labels) })}>
                      {ownLabels(labels, definition.labels)}
                    </TextLink>
                  ) : (
                    ownLabels(labels, definition.labels)
                  )}
                </td>
                {evaluations.map((list, index) => (
                  <Evaluations key={index} list={list} now={at} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
        {instances.length === 0 && (
          <Blank
            title={
              evaluators.length === 0
                ? 'No scheduler that answers evaluates this rule'
                : search === null
                  ? 'No instances'
                  : 'No instance matches'
            }
          />
        )}
      </div>
    </section>
  );
}

const isFiring = (list: readonly InstanceEvaluation[]): boolean =>
  list.slice(-1).some((last) => stateOf(last) === 'firing');

function Evaluations({
  list,
  now,
}: {
  readonly list: readonly InstanceEvaluation[];
  readonly now: string;
}): ReactElement {
  const last = list.at(-1);
  if (last === undefined) return <td className="dim">not listed there</td>;
  return (
    <td>
      <span className="rule-marks" role="img" aria-label={list.map(stateOf).join(', ')}>
        {list.map((each, index) => (
          <i
            key={index}
            className={`is-${stateOf(each)}`}
            title={`${formatTime(each.at, now, true)} ${each.state} ${each.error || formatValues(each.values)}`}
          />
        ))}
      </span>
      {stateWord(stateOf(last))}{' '}
      <span className="dim">
        {reasonOf(last.state) ?? (formatValues(last.values) || `at ${formatTime(last.at, now)}`)}
      </span>
    </td>
  );
}
