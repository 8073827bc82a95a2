/** A pasted configuration: its errors at their lines, or the alerts whose receivers it would change. */
import type { WhatIf } from '@tocsin/api';
import { useRef, type ReactElement } from 'react';
import { Blank } from '../shared/page.tsx';
import { counted, formatCount } from '../shared/words.ts';

const REMARKS_MAX = 20;

interface Props {
  readonly text: string;
  readonly onChange: (text: string) => void;
  readonly answer: WhatIf | undefined;
  readonly isOutdated: boolean;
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

export function Candidate({ answer, isOutdated, onChange, pick, text }: Props): ReactElement {
  const field = useRef<HTMLTextAreaElement>(null);
  const { alerts = null, errors = [], warnings = [] } = answer ?? {};
  const lines = text.split('\n');
  return (
    <section>
      <h2>
        Another configuration <span>compared with the running one</span>
      </h2>
      <div className="lab-candidate">
        <textarea
          ref={field}
          className="input mono"
          rows={14}
          wrap="off"
          spellCheck={false}
          aria-label="Configuration"
          aria-invalid={errors.length > 0}
          placeholder="Paste alertmanager.yml"
          value={text}
          onChange={({ target }) => onChange(target.value)}
        />
        <div aria-live="polite" aria-busy={isOutdated}>
          {errors.slice(0, REMARKS_MAX).map(({ file, line, message, path }, index) => (
            <div key={index} className="notice bad">
              <p>
                {path ? `${path}: ` : ''}
                {message}
              </p>
              {line !== undefined && file === undefined && (
                <p>
                  <button type="button" className="link" onClick={() => selectLine(field.current, line)}>
                    Line {line}
                  </button>{' '}
                  <code className="mono">{lines[line - 1]}</code>
                </p>
              )}
            </div>
          ))}
          {alerts !== null && <Changes alerts={alerts} pick={pick} />}
          {warnings.slice(0, REMARKS_MAX).map((warning) => (
            <p key={warning} className="notice">
              {warning}
            </p>
          ))}
          {alerts === null && errors.length === 0 && (
            <Blank title="What would change?">
              Paste a configuration to see its errors, and which alerts would go elsewhere.
            </Blank>
          )}
        </div>
      </div>
    </section>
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
      <table className="table stacked">
        <thead>
          <tr>
            <th className="right">Alerts</th>
            <th>Today</th>
            <th>Then</th>
            <th>For example</th>
          </tr>
        </thead>
        <tbody>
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
                  <button type="button" className="link" onClick={() => pick(example)}>
                    {example['alertname'] ?? 'Try one'}
                  </button>
                </td>
              </tr>
            ))}
        </tbody>
      </table>
    </div>
  );
}
