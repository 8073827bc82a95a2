import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { getPreview, previewRouting, type Arguments, type RoutingPreview } from '@tocsin/api';
import { call } from '../shared/server.ts';
import { useSettled } from '../shared/use-settled.ts';

export type TriedPart = Pick<Arguments<typeof previewRouting>['body'], 'kind' | 'name' | 'text'>;

export interface Prediction {
  readonly data: RoutingPreview | undefined;
  readonly error: Error | null;
  readonly isOutdated: boolean;
}

/**
 * Asks once for each question, because reading a configuration is expensive. Empty fields are left out. The question
 * is asked again if `revision` changes, which stands for the saved routing.
 */
export function usePreview(
  fields: Readonly<Record<'labels' | 'at', string>>,
  part: TriedPart | undefined,
  revision: number,
): Prediction {
  const isAsked = part !== undefined || fields.labels.trim() !== '';
  const given = Object.fromEntries(Object.entries(fields).filter(([, text]) => text.trim() !== ''));
  const typed = isAsked ? JSON.stringify({ ...given, ...part }) : '';
  const question = useSettled(typed);
  const { data, error, isPlaceholderData } = useQuery({
    queryKey: ['preview', question, revision],
    queryFn: async (): Promise<RoutingPreview> => {
      const body = JSON.parse(question) as Partial<TriedPart & typeof fields>;
      if (body.kind !== undefined) return call(previewRouting, { body: body as TriedPart });
      const alert = await call(getPreview, { labels: [body.labels ?? ''], at: body.at });
      return { alert, errors: [], warnings: [], part: null };
    },
    enabled: question !== '',
    placeholderData: keepPreviousData,
    refetchInterval: false,
    staleTime: 'static',
    gcTime: 0,
  });
  return { data: isAsked ? data : undefined, error, isOutdated: isPlaceholderData || typed !== question };
}
