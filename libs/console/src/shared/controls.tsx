/** Buttons, links, fields and tables with their usual classes from `parts.css`. A given `className` replaces these. */
import type { ComponentProps, ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';

/** Unlike a plain `button`, it does not submit its form. */
export const Button = (props: ComponentProps<'button'>): ReactElement => (
  <button type="button" className="button" {...props} />
);

/** A button that looks like a link. */
export const TextButton = (props: ComponentProps<'button'>): ReactElement => (
  <Button className="link" {...props} />
);

/** A link to another page of the console, within a text. */
export const TextLink = (
  props: Readonly<{ href: string; target?: string; children: ReactNode }>,
): ReactElement => <Link className="link" {...props} />;

type Typed<Tag extends 'input' | 'select'> = ComponentProps<Tag> & {
  readonly onText: (text: string) => void;
};

export const TextInput = ({ onText, ...props }: Typed<'input'>): ReactElement => (
  <input className="input" onChange={({ target }) => onText(target.value)} {...props} />
);

export const Select = ({ onText, ...props }: Typed<'select'>): ReactElement => (
  <select className="input" onChange={({ target }) => onText(target.value)} {...props} />
);

/** Puts a label above its child. */
export const Field = ({
  children,
  label,
}: Readonly<Record<'label' | 'children', ReactNode>>): ReactElement => (
  <label className="field">
    <span>{label}</span>
    {children}
  </label>
);

export const TextField = ({ label, ...props }: Typed<'input'> & { readonly label: string }): ReactElement => (
  <Field label={label}>
    <TextInput {...props} />
  </Field>
);

/** The browser does not load another page when this form is submitted. */
export function Form({ onSubmit, ...props }: ComponentProps<'form'>): ReactElement {
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit?.(event);
      }}
      {...props}
    />
  );
}

/** Screen readers announce it at once. */
export const ErrorNotice = ({ children }: { readonly children: ReactNode }): ReactElement => (
  <p className="notice bad" role="alert">
    {children}
  </p>
);

interface TableProps extends ComponentProps<'table'> {
  /** A heading that begins with `#` stands above numbers. */
  readonly head?: readonly string[];
}

/** The children are the rows. On a phone, their cells are stacked. */
export const Table = ({ children, head, ...props }: TableProps): ReactElement => (
  <table className="table stacked" {...props}>
    {head && (
      <thead>
        <tr>
          {head.map((name) => (
            <th key={name} className={name.startsWith('#') ? 'right' : undefined}>
              {name.replace('#', '')}
            </th>
          ))}
        </tr>
      </thead>
    )}
    <tbody>{children}</tbody>
  </table>
);
