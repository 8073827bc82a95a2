import type { ReactElement } from 'react';
import { updateError } from './words.ts';

/** Says which data is old or missing. `of` has the error of each request, by what it reads. */
export function UpdateErrors({
  of: errors,
}: {
  readonly of: Readonly<Record<string, Error | null>>;
}): ReactElement | null {
  const text = updateError(errors);
  return text === '' ? null : (
    <p className="message bad" role="alert">
      {text}
    </p>
  );
}
