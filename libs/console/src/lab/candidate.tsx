/** A configuration or a part of it: its errors at their lines, and its warnings. */
import { useRef, type ReactElement, type ReactNode } from 'react';
import { TextButton } from '../shared/controls.tsx';
import type { Prediction } from './use-preview.ts';

const REMARKS_MAX = 20;

interface Props {
  readonly label: string;
  readonly placeholder?: string;
  readonly text: string;
  readonly onChange: (text: string) => void;
  readonly prediction: Prediction;
  /** These two stand around the field, and the children beside it. */
  readonly above?: ReactNode;
  readonly below?: ReactNode;
  readonly children: ReactNode;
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
  const { above, below, children, label, onChange, placeholder, text } = props;
  const { data: answer, error, isOutdated } = props.prediction;
  const field = useRef<HTMLTextAreaElement>(null);
  const { errors = [], warnings = [] } = answer ?? {};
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
        {warnings.slice(0, REMARKS_MAX).map((warning) => (
          <p key={warning} className="notice">
            {warning}
          </p>
        ))}
      </div>
    </div>
  );
}
