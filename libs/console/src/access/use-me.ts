import { useQuery } from '@tanstack/react-query';
import { getMe, type Me } from '@tocsin/api';
import { call, firstData } from '../shared/server.ts';
import { rightsOf, type Rights } from './rights.ts';

/** While nobody says who the user is, everything is offered. The server still refuses what is not allowed. */
const UNKNOWN: Me = {
  name: '',
  method: 'loopback',
  groups: [],
  isOpen: false,
  canSignIn: false,
  tenant: '',
  tenants: [''],
  rights: { send: [[]], view: [[]], respond: [[]], edit: [[]], administer: [[]] },
};

/** This is who the user was when the page was opened. */
export const firstMe: Me = firstData.me ?? UNKNOWN;

const query = { queryKey: ['me'], queryFn: (): Promise<Me> => call(getMe, {}), initialData: firstMe };

/** Returns who is signed in and what they may do, so that screens can hide the rest. It causes no request. */
export function useMe(): Me & Rights {
  const { data } = useQuery({ ...query, enabled: false });
  return { ...data, ...rightsOf(data) };
}

/** Keeps `useMe` up to date. One component calls this. Without a login there is nothing that could change. */
export function useMeUpdates(): void {
  const hasLogin = firstMe === UNKNOWN || !(firstMe.isOpen || firstMe.method === 'loopback');
  useQuery({ ...query, enabled: hasLogin, refetchOnMount: false });
}
