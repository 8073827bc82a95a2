/** Event streams last for hours, so their callers are checked again and again. */
import type { Identity } from '@tocsin/kernel';
import type { Access, Arrival } from './access.ts';
import { plainIdentity } from './forwarded-identity.ts';

const RECHECK_MS = 1_000;

const textOf = (identity: Identity): string => JSON.stringify(plainIdentity(identity));

/** Calls `onChange` when a session has ended, a token was revoked or a grant has changed. Returns how to stop. */
export function recheck(
  access: Access,
  arrival: Arrival,
  admitted: Identity,
  onChange: () => void,
): () => void {
  const before = textOf(admitted);
  const check = async (): Promise<void> => {
    const now = await access.admit(arrival);
    if ('refusal' in now || textOf(now.identity) !== before) onChange();
  };
  const timer = setInterval(() => void check().catch(onChange), RECHECK_MS);
  return () => clearInterval(timer);
}
