import { useAnswer } from './queries.ts';

type Values = readonly { readonly value: string; readonly count: number }[];

/** The values that current alerts have for a label, the most frequent first. Nothing is read for an empty name. */
export function useLabelValues(name: string, filters: readonly string[] = []): Values {
  const query = new URLSearchParams([
    ['facets', name],
    ['limit', '1000'],
    ...filters.map((filter) => ['filter', filter]),
  ]);
  const { data } = useAnswer<{ facets: readonly { values: Values }[] }>(`alerts/counts?${query.toString()}`, {
    enabled: name !== '',
    refetchInterval: false,
    meta: { isCostly: true },
  });
  return data?.facets[0]?.values ?? [];
}
