import { getNotifications, type SentNotification } from '@tocsin/api';
import { useMe } from '../access/use-me.ts';
import { useEndpoint } from './queries.ts';
import { formatMessage } from './words.ts';

/** Reads a notification with its attempts. `text` is its latest message, or says why there is none. */
export function useSentMessage(
  id: string,
  enabled = true,
): { readonly sent: SentNotification | undefined; readonly text: string; readonly error: Error | null } {
  const { data, error } = useEndpoint(
    getNotifications,
    { id },
    { enabled, refetchInterval: false, meta: { isCostly: true } },
  );
  const sent = data?.notifications[0];
  const latest = sent?.messages
    ?.toSorted((left, right) => left.at.localeCompare(right.at))
    .findLast(({ text }) => text !== '');
  const whyNone = useMe().mayAll('view')
    ? 'The text was not stored, or was deleted.'
    : 'The text contains alerts outside of your scope, or is not stored.';
  return {
    sent,
    error,
    text: latest === undefined ? whyNone : formatMessage(latest.text),
  };
}
