import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { postWhatIf, previewRouting, type Arguments, type RoutingPreview, type WhatIf } from '@tocsin/api';
import { call } from '../shared/server.ts';
import { useSettled } from '../shared/use-settled.ts';

export type TriedPart = Pick<Arguments<typeof previewRouting>['body'], 'kind' | 'name' | 'text'>;

export interface Prediction {
  readonly data: (WhatIf & Partial<RoutingPreview>) | undefined;
  readonly error: Error | null;
  readonly isOutdated: boolean;
}

/**
 * Asks once for each question, because reading a configuration is expensive. Empty fields are left out. The question
 * is asked again if `revision` changes, which stands for the saved routing.
 */
export function useWhatIf(
  fields: Readonly<Record<'labels' | 'at' | 'config', string>>,
  part: TriedPart | undefined,
  revision: number,
): Prediction {
  const isAsked = part !== undefined || (fields.labels + fields.config).trim() !== '';
  const given = Object.fromEntries(Object.entries(fields).filter(([, text]) => text.trim() !== ''));
  const typed = isAsked ? JSON.stringify({ ...given, ...part }) : '';
  const question = useSettled(typed);
  const { data, error, isPlaceholderData } = useQuery({
    queryKey: ['whatif', question, revision],
    queryFn: (): Promise<Prediction['data']> => {
      const body = JSON.parse(question) as Partial<TriedPart>;
      return body.kind === undefined
        ? call(postWhatIf, { body: body as object })
        : call(previewRouting, { body: body as TriedPart });
    },
    enabled: question !== '',
    placeholderData: keepPreviousData,
    refetchInterval: false,
    staleTime: 'static',
    gcTime: 0,
  });
  return { data: isAsked ? data : undefined, error, isOutdated: isPlaceholderData || typed !== question };
}
