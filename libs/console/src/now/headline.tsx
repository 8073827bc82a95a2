import type { ProblemPage, ReceiversHealth } from '@tocsin/api';
import type { ReactElement } from 'react';
import type { Assurance } from '../shared/assurance.ts';
import { LeadCard } from './lead-card.tsx';
import { Quiet } from './quiet.tsx';

interface Props {
  readonly page: ProblemPage;
  readonly health: ReceiversHealth | undefined;
  readonly isCalm: boolean;
  readonly quiet: Assurance['quiet'];
}

/** The likely cause, or what can be said without one. It always has the same place, so that nothing moves. */
export const Headline = ({ page, health, isCalm, quiet }: Props): ReactElement =>
  isCalm ? <Quiet page={page} health={health} quiet={quiet} /> : <LeadCard page={page} />;
