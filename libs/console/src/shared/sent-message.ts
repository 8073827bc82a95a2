import { getNotifications, type SentNotification } from '@tocsin/api';
import { useMe } from '../access/use-me.ts';
import { useEndpoint } from './queries.ts';

/** Reads a notification with its attempts. `request` is its latest message; without one, `whyNone` says why. */
export function useSentMessage(
  id: string,
  enabled = true,
): {
  readonly sent: SentNotification | undefined;
  readonly request: string | undefined;
  readonly whyNone: string;
  readonly error: Error | null;
} {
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
    request: latest?.text,
    whyNone,
  };
}
