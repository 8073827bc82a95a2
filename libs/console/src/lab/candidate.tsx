/** A configuration or a part of it: its errors at their lines, or the alerts whose receivers it would change. */
import type { WhatIf } from '@tocsin/api';
import { useRef, type ReactElement, type ReactNode } from 'react';
import { Table, TextButton } from '../shared/controls.tsx';
import { Blank } from '../shared/page.tsx';
import { counted, formatCount } from '../shared/words.ts';
import type { Prediction } from './use-whatif.ts';

const REMARKS_MAX = 20;

interface Props {
  readonly label: string;
  readonly placeholder?: string;
  readonly text: string;
  readonly onChange: (text: string) => void;
  readonly prediction: Prediction;
  readonly comparesAlerts?: boolean;
  /** These two stand around the field, and the children beside it. */
  readonly above?: ReactNode;
  readonly below?: ReactNode;
  readonly children: ReactNode;
  readonly pick: (labels: Readonly<Record<string, string>>) => void;
}

function selectLine(field: HTMLTextAreaElement | null, line: number): void {
  if (field === null) return;
  const lines = field.value.split('\n');
  const end = lines.slice(0, line).join('\n').length;
  field.focus();
  field.setSelectionRange(end - (lines[line - 1]?.length ?? 0), end);
  field.scrollTop = (field.scrollHeight * line) / lines.length - field.clientHeight / 2;
}

export function Candidate(props: Props): ReactElement {
  const { above, below, children, comparesAlerts = true, label, onChange, pick, placeholder, text } = props;
  const { data: answer, error, isOutdated } = props.prediction;
  const field = useRef<HTMLTextAreaElement>(null);
  const { alerts = null, errors = [], warnings = [] } = answer ?? {};
  const lines = text.split('\n');
  return (
    <div className="lab-candidate">
      <div>
        {above}
        <textarea
          ref={field}
          className="input mono"
          rows={18}
          autoCapitalize="off"
          wrap="off"
          spellCheck={false}
          aria-label={label}
          aria-invalid={errors.length > 0}
          placeholder={placeholder}
          value={text}
          onChange={({ target }) => onChange(target.value)}
        />
        {below}
      </div>
      <div aria-live="polite" aria-busy={isOutdated}>
        {children}
        {error !== null && <p className="notice bad">Cannot try this: {error.message}</p>}
        {errors.slice(0, REMARKS_MAX).map(({ file, line, message, path }, index) => (
          <div key={index} className="notice bad">
            <p>
              {path ? `${path}: ` : ''}
              {message}
            </p>
            {line !== undefined && file === undefined && (
              <p>
                <TextButton onClick={() => selectLine(field.current, line)}>Line {line}</TextButton>{' '}
                <code className="mono">{lines[line - 1]}</code>
              </p>
            )}
          </div>
        ))}
        {alerts !== null && comparesAlerts && <Changes alerts={alerts} pick={pick} />}
        {alerts?.notCompared !== undefined && comparesAlerts && (
          <p className="dim">
            Only the names of receivers are compared. <b>Not compared:</b> {alerts.notCompared.join(', ')}.
          </p>
        )}
        {warnings.slice(0, REMARKS_MAX).map((warning) => (
          <p key={warning} className="notice">
            {warning}
          </p>
        ))}
      </div>
    </div>
  );
}

function Changes({
  alerts: { changed, rows, total },
  pick,
}: Pick<Props, 'pick'> & { readonly alerts: NonNullable<WhatIf['alerts']> }): ReactElement {
  if (changed === 0)
    return (
      <Blank title="The configuration is valid">
        {total === 0
          ? 'No alert is firing, so there is nothing to compare.'
          : `0 of ${counted(total, 'alert')} would go elsewhere.`}
      </Blank>
    );
  return (
    <div className="list">
      <h3 className="toolbar">
        <b>
          {formatCount(changed)} of {counted(total, 'alert')} would go elsewhere
        </b>
      </h3>
      <Table head={['#Alerts', 'Today', 'Then', 'For example']}>
        {rows
          .filter(({ isChanged }) => isChanged)
          .map(({ after, alerts, before, example }) => (
            <tr key={JSON.stringify([before, after])}>
              <th scope="row" className="right">
                {formatCount(alerts)}
              </th>
              <td className="dim">{before.join(', ')}</td>
              <td>→ {after.join(', ')}</td>
              <td>
                <TextButton onClick={() => pick(example)}>{example['alertname'] ?? 'Try one'}</TextButton>
              </td>
            </tr>
          ))}
      </Table>
    </div>
  );
}
