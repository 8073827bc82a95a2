import { useState, type ReactElement } from 'react';
import { TextInput } from './controls.tsx';
import type { Labels } from './words.ts';

/** There is always an empty row at the end. A row without a name is not saved. */
export function PairsField({
  initial,
  label,
  onChange,
}: {
  readonly label: string;
  readonly initial: Labels;
  readonly onChange: (pairs: Labels) => void;
}): ReactElement {
  const [pairs, setPairs] = useState(Object.entries(initial));
  const change = (index: number, pair: [string, string]): void => {
    const next = pairs.toSpliced(index, 1, pair);
    setPairs(next);
    onChange(Object.fromEntries(next.filter(([name]) => name !== '')));
  };
  return (
    <div className="field" role="group" aria-label={label}>
      <span>{label}</span>
      {[...pairs, ['', ''] as const].map(([name, value], index) => (
        <p key={index} className="pair">
          <TextInput
            className="input mono"
            aria-label="Name"
            placeholder="name"
            value={name}
            onText={(text) => change(index, [text.trim(), value])}
          />
          <textarea
            className="input mono"
            rows={1}
            aria-label={`Value of ${name || 'the new name'}`}
            placeholder="value"
            value={value}
            onChange={({ target }) => change(index, [name, target.value])}
          />
        </p>
      ))}
    </div>
  );
}
