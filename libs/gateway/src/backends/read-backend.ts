/** Lets `tocsin doctor` ask each backend, although it may only be able to reach the gateway. */
import type { getBackendAnswer, Input } from '@tocsin/api';
import { messageOf, unexpected, type HttpResponse } from '@tocsin/kernel';
import { failure } from '../answers.ts';
import type { Call } from '../own-routes.ts';
import { backendsOf } from './cluster.ts';
import { readOf } from './forwarded-request.ts';

/** An alertmanager examines its peers for up to ten seconds. */
const ANSWER_MS = 20_000;

/** The backend checks the rights of the caller. */
export async function readBackend(
  { proxy: { cluster }, request }: Call,
  { address, path }: Input<typeof getBackendAnswer>,
): Promise<HttpResponse> {
  const backend = backendsOf(cluster).find((each) => each.address === address);
  if (backend === undefined) throw unexpected('address', 'that of a backend', address);
  const query = request.query.filter(([name]) => name !== 'address' && name !== 'path');
  const { cancel, response } = backend.send(readOf(request, path, query), 'repeatable', ANSWER_MS);
  return response
    .finally(backend.onUnreachable(cancel))
    .catch((cause: unknown) => failure(502, messageOf(cause)));
}
