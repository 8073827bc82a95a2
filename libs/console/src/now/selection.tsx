/** People select several rows with `x` or their checkboxes, to silence them together. */
import { useState, type ReactElement } from 'react';
import { Button } from '../shared/controls.tsx';
import { useKeys } from '../shared/keys.ts';
import type { Row } from '../shared/problem.ts';
import { toggled } from '../shared/view.ts';
import { silenceTarget } from '../silences/open.ts';
import './selection.css';

export interface Selection {
  readonly rows: readonly Row[];
  readonly toggle: (row: Row | undefined) => void;
  readonly clear: () => void;
}

export function useSelection(rows: readonly Row[]): Selection {
  const [keys, setKeys] = useState<readonly string[]>([]);
  const selected = rows.filter(({ key }) => keys.includes(key));
  // A problem that comes back hours later must not still be selected.
  if (selected.length < keys.length) setKeys(selected.map(({ key }) => key));
  return {
    rows: selected,
    toggle: (row) => row && setKeys(toggled(keys, row.key)),
    clear: () => setKeys([]),
  };
}

export function SelectionBar({
  selection: { rows, clear },
}: {
  readonly selection: Selection;
}): ReactElement {
  useKeys({ Escape: clear });
  return (
    <p className="selection-bar toolbar" role="status">
      <b>{rows.length} selected</b>
      <Button className="button main" onClick={silenceTarget}>
        Silence<kbd aria-hidden="true">s</kbd>
      </Button>
      <Button onClick={clear}>
        Cancel<kbd aria-hidden="true">Esc</kbd>
      </Button>
    </p>
  );
}
