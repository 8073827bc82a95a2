/** Opens the Silence drawer. It is part of the address, so it can lie over any page and can be linked to. */
import { useEffect } from 'react';
import { navigate } from 'wouter/use-browser-location';

/** Each list of matchers, written like `team="db"`, becomes one silence. */
export type MatcherLists = readonly (readonly string[])[];

export const DRAWER_PARAMETERS = [
  'silence',
  'edit-silence',
  'edit-recurring',
  'silence-alert',
  'silence-comment',
] as const;

function show(name: (typeof DRAWER_PARAMETERS)[number], values: readonly string[]): void {
  const parameters = new URLSearchParams(location.search);
  for (const each of DRAWER_PARAMETERS) parameters.delete(each);
  for (const value of values) parameters.append(name, value);
  const query = parameters.toString();
  navigate(location.pathname + (query === '' ? '' : `?${query}`), { replace: true });
}

export const openSilence = (lists: MatcherLists = []): void =>
  show('silence', lists.length === 0 ? [''] : lists.map((list) => list.join(',')));
export const editSilence = (id: string): void => show('edit-silence', [id]);
export const editRecurring = (id: string): void => show('edit-recurring', [id]);
export const closeDrawer = (): void => show('silence', []);

let target: (() => MatcherLists) | undefined;

/** Sets what the key `s` silences while the component is shown. */
export function useSilenceTarget(lists: () => MatcherLists): void {
  useEffect(() => {
    target = lists;
    return () => (target = undefined);
  });
}

export const silenceTarget = (): void => openSilence(target?.());
