/**
 * Sends a read to one backend after the other until one answers. A slow read is not sent to a second backend, which
 * would multiply the load when all are busy. It only moves on when its backend also fails a health check.
 */
import { messageOf, type Cancel, type HttpRequest, type HttpResponse } from '@tocsin/kernel';
import { failure } from '../answers.ts';
import type { Backend } from '../backends/backend.ts';
import { isForOtherReplica } from './paths.ts';

const READ_TIMEOUT_MS = 60_000;
/** Another replica may do better after these. */
const RETRIED: ReadonlySet<number> = new Set([500, 502, 503, 504]);

export async function readFromAny(backends: readonly Backend[], request: HttpRequest): Promise<HttpResponse> {
  const errors: string[] = [];
  let refusal: HttpResponse | undefined;
  for (const [index, backend] of backends.entries()) {
    if (refusal !== undefined && !backend.isReachable) continue;
    try {
      const response = await readFrom(backend, request, backends.slice(index + 1));
      if (!RETRIED.has(response.status) && !isForOtherReplica(request, response)) return response;
      refusal = response;
    } catch (error) {
      errors.push(`${backend.name}: ${messageOf(error)}`);
    }
  }
  return (
    refusal ?? failure(503, `no ${backends[0]?.url.kind ?? 'backend'} is reachable (${errors.join('; ')})`)
  );
}

async function readFrom(
  backend: Backend,
  request: HttpRequest,
  untried: readonly Backend[],
): Promise<HttpResponse> {
  const { cancel, response } = backend.send(request, 'repeatable', READ_TIMEOUT_MS);
  const answer = await response.finally(
    backend.onUnreachable(() => {
      // The tenants of a cell that is gone fail over, so the caller had better ask again than wait.
      if (untried.some(({ isReachable }) => isReachable) || (backend.cell && backend.isGone)) cancel();
    }),
  );
  const { body } = answer;
  if (typeof body === 'string' || body instanceof Uint8Array) return answer;
  // The event stream of a hung backend would look as if nothing happened.
  return { ...answer, body: withCleanUp(body, backend.onUnreachable(cancel)) };
}

function withCleanUp(events: AsyncIterable<string>, cleanUp: Cancel): AsyncIterable<string> {
  const iterator = events[Symbol.asyncIterator]();
  return {
    [Symbol.asyncIterator]: () => ({
      next: () => iterator.next(),
      // The server calls this after every response, also a complete one.
      return: async () => {
        cleanUp();
        await iterator.return?.();
        return { done: true, value: undefined };
      },
    }),
  };
}
