import { getAlertCounts, type AlertCounts } from '@tocsin/api';
import { useEndpoint } from './queries.ts';

type Values = NonNullable<AlertCounts['facets']>[number]['values'];

/** The values that current alerts have for a label, the most frequent first. Nothing is read for an empty name. */
export function useLabelValues(name: string, filters: readonly string[] = []): Values {
  const given = { facets: [name], limit: 1_000, filter: filters };
  const { data } = useEndpoint(getAlertCounts, given, {
    enabled: name !== '',
    refetchInterval: false,
    meta: { isCostly: true },
  });
  return data?.facets?.[0]?.values ?? [];
}
