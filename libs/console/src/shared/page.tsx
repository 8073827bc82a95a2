/** The parts that all pages are made of. Their classes are in `parts.css`. */
import type { ReactElement, ReactNode } from 'react';
import { useSearchParams } from 'wouter';
import { useTitle } from './use-title.ts';

/** Also sets the title of the tab. `summary` answers the question of the page in one line; the children are buttons. */
export function PageHead({
  children,
  summary,
  title,
}: {
  readonly title: string;
  readonly summary?: ReactNode;
  readonly children?: ReactNode;
}): ReactElement {
  useTitle(title);
  return (
    <header className="page-head">
      <h1>{title}</h1>
      <p>{summary}</p>
      {children !== undefined && <div className="actions">{children}</div>}
    </header>
  );
}

/** Stands in for a list without rows. The children say why, or what to do. */
export const Blank = ({
  children,
  title,
}: {
  readonly title: string;
  readonly children?: ReactNode;
}): ReactElement => (
  <div className="blank">
    <b>{title}</b>
    {children !== undefined && <p>{children}</p>}
  </div>
);

/** Stands in for data that has not arrived. `what` is like "the silences". */
export const Pending = ({
  error,
  what,
}: {
  readonly what: string;
  readonly error: Error | null;
}): ReactElement =>
  error === null ? (
    <p className="blank loading">Loading…</p>
  ) : (
    <div className="blank" role="alert">
      <b className="bad">Cannot read {what}</b>
      <p>{error.message}</p>
    </div>
  );

/** The parameters of the address, and a function that changes some of them. An empty value removes its parameter. */
export function useParameters(): readonly [
  URLSearchParams,
  (change: Readonly<Record<string, string>>) => void,
] {
  const [, setParameters] = useSearchParams();
  const change = (values: Readonly<Record<string, string>>): void => {
    const next = new URLSearchParams(location.search);
    for (const [name, value] of Object.entries(values))
      if (value === '') next.delete(name);
      else next.set(name, value);
    setParameters(next, { replace: true });
  };
  // The router decodes its parameters twice, which changes values that contain a percent sign.
  return [new URLSearchParams(location.search), change];
}
