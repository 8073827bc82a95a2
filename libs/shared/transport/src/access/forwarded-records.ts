/**
 * The gateway has no database, but people sign in there. So it sends its audit records to an alertmanager, which
 * stores them with its own. They are signed with the cluster secret, so that not even an admin can invent one.
 */
import {
  AppError,
  type AuditRecord,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type WallMs,
} from '@tocsin/kernel';
import type { Signer } from './signed-value.ts';

export const RECORDS_PATH = '/auth/audit';
/** A record that arrives twice is stored once, so this only has to cover clocks that differ. */
const LIFETIME_MS = 3_600_000;

/** `proxy` passes a request on to an alertmanager. Rejects with AppError, `unavailable` if it is worth another try. */
export async function sendRecords(
  proxy: HttpHandler,
  signer: Signer,
  records: readonly AuditRecord[],
  now: WallMs,
): Promise<void> {
  const { status } = await proxy({
    method: 'POST',
    path: RECORDS_PATH,
    query: [],
    headers: { host: 'localhost' },
    body: Buffer.from(signer.sign(RECORDS_PATH, records, now + LIFETIME_MS)),
    identity: { name: 'gateway', method: 'password', groups: [] },
  });
  // A Prometheus Alertmanager has no audit trail. The records are in the log anyway.
  if (status < 300 || status === 404) return;
  throw new AppError(
    status >= 500 ? 'unavailable' : 'permission',
    `the alertmanager answered with status ${status}`,
  );
}

/** Throws AppError `permission`. */
export function receiveRecords(
  { body, trail }: HttpRequest,
  signer: Signer | undefined,
  now: WallMs,
): HttpResponse {
  const records = signer?.verify<readonly AuditRecord[]>(RECORDS_PATH, Buffer.from(body).toString(), now);
  if (records === undefined)
    throw new AppError('permission', 'audit records must be signed with the cluster secret');
  trail?.adopt(records);
  return { status: 204, headers: {}, body: '' };
}
