import type { Me } from '@tocsin/kernel';
import { rightsOf, type Rights } from './rights.ts';

/** An alertmanager of an older release does not say who the user is, and limits nobody. */
const UNLIMITED: Me = {
  name: '',
  method: 'loopback',
  groups: [],
  isOpen: false,
  canSignIn: false,
  tenant: '',
  tenants: [''],
  rights: { send: [[]], view: [[]], respond: [[]], edit: [[]], administer: [[]] },
};

/** Returns who is signed in and what they may do, so that screens can hide the rest. */
export function useMe(): Me & Rights {
  return { ...UNLIMITED, ...rightsOf(UNLIMITED) };
}
