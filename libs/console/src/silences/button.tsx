import type { ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button } from '../shared/controls.tsx';
import { useView } from '../shared/use-view.ts';
import { matchersOfProblems } from './of-problems.ts';
import { openSilence } from './open.ts';

interface Props {
  readonly problem: ShownProblem;
  /** The button belongs to the headline, which ignores the filters of the list. */
  readonly hasKey: boolean;
}

export function SilenceButton({ problem, hasKey }: Props): ReactElement | null {
  const [{ filters }] = useView();
  if (!useMe().may('respond', problem.commonLabels)) return null;
  return (
    <Button onClick={() => openSilence([matchersOfProblems([problem], hasKey ? [] : filters)])}>
      Silence{hasKey && filters.length === 0 && <kbd aria-hidden="true">s</kbd>}
    </Button>
  );
}
