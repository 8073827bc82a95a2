import { useAnswer } from './queries.ts';

interface Counts {
  readonly buckets: readonly { readonly labels: Readonly<Record<string, string>>; readonly count: number }[];
}

/** The values that current alerts have for a label, the most frequent first. Nothing is read for an empty name. */
export function useLabelValues(
  name: string,
  filters: readonly string[] = [],
): readonly { readonly value: string; readonly count: number }[] {
  const query = new URLSearchParams([
    ['by', name],
    ['limit', '1000'],
    ...filters.map((filter) => ['filter', filter]),
  ]);
  const { data } = useAnswer<Counts>(`alerts/counts?${query.toString()}`, {
    enabled: name !== '',
    refetchInterval: false,
  });
  return (data?.buckets ?? [])
    .map(({ count, labels }) => ({ value: labels[name] ?? '', count }))
    .filter(({ value }) => value !== '');
}
