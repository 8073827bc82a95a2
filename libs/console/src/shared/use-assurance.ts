import { useQuery } from '@tanstack/react-query';
import { getRules } from '@tocsin/api';
import { assuranceOf, type Assurance, type Signs } from './assurance.ts';
import { replicasQuery } from './replicas.ts';
import { call, hasSchedulers } from './server.ts';

/** Each request goes to all schedulers. */
const RULES_EVERY_MS = 10_000;

export function useRuleSigns(): Signs['rules'] {
  const { data } = useQuery({
    queryKey: ['rule-signs'],
    // An error is kept like an answer. Otherwise the warning would vanish during each new attempt.
    queryFn: () => call(getRules, { only: 'failing', limit: 0 }).catch((error: unknown) => error as Error),
    enabled: hasSchedulers,
    staleTime: 1_000,
    refetchInterval: RULES_EVERY_MS,
    refetchIntervalInBackground: true,
    meta: { isCostly: true },
  });
  return hasSchedulers ? data : 'no schedulers';
}

export function useAssurance(problems: Signs['problems']): Assurance {
  const { data, error } = useQuery(replicasQuery);
  return assuranceOf({ problems, replicas: error ?? data, rules: useRuleSigns() });
}
