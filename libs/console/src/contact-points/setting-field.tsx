/** The field for one row in the table of settings of an integration. */
import { useId, useState, type ReactElement } from 'react';
import { Button, TextButton } from '../shared/controls.tsx';
import { PairsField } from '../shared/pairs-field.tsx';
import { MASK, valueAt, type Path, type Point, type Setting } from './draft.ts';

interface Props {
  readonly setting: Setting;
  readonly path: Path;
  readonly point: Point;
  /** The contact point as it is saved, which says whether there is a secret to keep. */
  readonly saved: Point | undefined;
  readonly change: (path: Path, value: unknown) => void;
}

const WHO_READS = 'Only admins, and those whom they allow, can read it through the API.';

/** A password field would remove the line breaks of these secrets. */
const PEM = /certificate|clientKey/i;

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value) ?? '');

/** The descriptions are written for the reference pages, with code in backticks. */
export const Doc = ({ id, text }: { readonly id?: string; readonly text: string }): ReactElement => (
  <small id={id} className="dim">
    {text
      .replaceAll(/\[([^\]]+)\]\([^)]+\)/g, '$1')
      .split('`')
      .map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}
  </small>
);

export function SettingField(props: Props): ReactElement {
  const { change, path, point, saved, setting } = props;
  const { doc, fields, isRequired, isSecret, name, type } = setting;
  const id = useId();
  const value = valueAt(point, path);
  if (type === 'object' && (value === undefined || typeof value === 'object'))
    return (
      <fieldset className="point-fields">
        <legend>{name}</legend>
        <Doc text={doc} />
        {(fields as readonly Setting[] | undefined)?.map((inner) => (
          <SettingField key={inner.name} {...props} setting={inner} path={[...path, inner.name]} />
        ))}
      </fieldset>
    );
  const hasSecret = valueAt(saved, path) === MASK;
  const label = (
    <>
      {name}
      {isRequired && <span className="dim"> (required)</span>}
    </>
  );
  return (
    <div className="field">
      {value === MASK ? (
        <>
          <span>{label}</span>
          <p className="toolbar">
            This secret is saved. {WHO_READS}
            <Button
              className="button small"
              aria-label={`Replace ${name}`}
              onClick={() => change(path, undefined)}
            >
              Replace
            </Button>
          </p>
        </>
      ) : type === 'map' ? (
        <PairsField
          label={name}
          initial={Object.fromEntries(Object.entries(value ?? {}).map(([key, each]) => [key, textOf(each)]))}
          onChange={(pairs) => change(path, Object.keys(pairs).length === 0 ? undefined : pairs)}
        />
      ) : (
        <>
          <span>
            <label htmlFor={id}>{label}</label>
          </span>
          <Input id={id} setting={setting} value={value} onChange={(next) => change(path, next)} />
        </>
      )}
      {hasSecret && value !== MASK && (
        <small className="warn-text">
          The saved secret will be {value === undefined ? 'removed' : 'replaced'}.{' '}
          <TextButton aria-label={`Keep ${name}`} onClick={() => change(path, MASK)}>
            Keep it
          </TextButton>
        </small>
      )}
      <Doc id={`${id}-doc`} text={isSecret && value !== MASK ? `${doc} It is a secret. ${WHO_READS}` : doc} />
    </div>
  );
}

function Input({
  id,
  onChange,
  setting: { default: fallback, isSecret, isTemplate, name, type, words },
  value,
}: {
  readonly id: string;
  readonly setting: Setting;
  readonly value: unknown;
  readonly onChange: (value: unknown) => void;
}): ReactElement {
  const [typed, setTyped] = useState<string>();
  const shared = { id, className: 'input mono', 'aria-describedby': `${id}-doc` };
  const text = { ...shared, spellCheck: false, autoCapitalize: 'off', placeholder: textOf(fallback) };
  if (type === 'bool' || type === 'word') {
    const options = type === 'bool' ? ['true', 'false'] : (words ?? []);
    return (
      <select
        {...shared}
        value={textOf(value)}
        onChange={({ target }) =>
          onChange(target.value === '' ? undefined : type === 'bool' ? target.value === 'true' : target.value)
        }
      >
        <option value="">{fallback === undefined ? 'not set' : `default (${textOf(fallback)})`}</option>
        {[...new Set([...options, textOf(value)])].filter(Boolean).map((word) => (
          <option key={word}>{word}</option>
        ))}
      </select>
    );
  }
  if (['texts', 'objects', 'values', 'tls'].includes(type)) {
    const isList = type === 'texts';
    const read = (field: HTMLTextAreaElement): void => {
      setTyped(field.value);
      field.setCustomValidity('');
      if (field.value.trim() === '') return onChange(undefined);
      if (isList) return onChange(field.value.split('\n').filter((line) => line.trim() !== ''));
      try {
        onChange(JSON.parse(field.value));
      } catch {
        field.setCustomValidity(`${name}: expected JSON`);
      }
    };
    return (
      <textarea
        {...text}
        rows={2}
        placeholder={isList ? 'One on each line' : 'JSON'}
        value={typed ?? (isList && Array.isArray(value) ? value.join('\n') : textOf(value))}
        onChange={({ target }) => read(target)}
      />
    );
  }
  const bound = {
    ...text,
    value: textOf(value),
    onChange: ({ target }: { readonly target: { readonly value: string } }) =>
      onChange(target.value || undefined),
  };
  if (PEM.test(name) || (isTemplate && !isSecret) || textOf(value).includes('\n'))
    return <textarea rows={1} {...bound} />;
  // People must be able to check an address while they type it.
  const isHidden = isSecret && !/url$/i.test(name);
  return (
    <input
      type={isHidden ? 'password' : 'text'}
      autoComplete={isHidden ? 'new-password' : 'off'}
      {...bound}
    />
  );
}
