import type { ReactElement } from 'react';
import { TextInput } from './controls.tsx';

function localText(at: string): string {
  const date = new Date(at);
  if (Number.isNaN(date.getTime())) return '';
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** People enter local time. `value` is in UTC or empty, so that an address means the same everywhere. */
export const TimeField = ({
  onChange,
  value,
}: {
  readonly value: string;
  readonly onChange: (at: string) => void;
}): ReactElement => (
  <TextInput
    type="datetime-local"
    max="9999-12-31T00:00"
    value={localText(value)}
    onText={(text) => onChange(text === '' ? '' : new Date(text).toISOString())}
  />
);
