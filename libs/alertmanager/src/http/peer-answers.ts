/** Answers requests of other replicas, so that any replica can answer for all of them. */
import { ANSWER_CHARS_MAX, type PeerRequests } from '@tocsin/alertmanager-core';
import {
  getEpisodes,
  getExplanation,
  getNotifications,
  getReceiversHealth,
  queryOf,
  type Arguments,
  type Endpoint,
  type Output,
} from '@tocsin/api';
import { AppError, type HttpHandler, type HttpRequest } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

/** What other replicas may ask for. */
const SHARED: readonly Endpoint[] = [getEpisodes, getExplanation, getNotifications, getReceiversHealth];

export interface OtherReplicas<T> {
  /** Without replicas that do not have what was asked for. */
  readonly answers: readonly T[];
  /** Names of the replicas that did not answer. */
  readonly missing: readonly string[];
}

/** Replicas answer each other with IDs instead of names, because the one that asks merges the answers by ID. */
export const isFromPeer = ({ replicas }: { readonly replicas?: string | undefined }): boolean =>
  replicas === 'own';

/** Sends a request to all other replicas, unless it comes from one of them. They answer only for themselves. */
export async function askOthers<E extends Endpoint>(
  peers: PeerRequests,
  tenant: Tenant,
  endpoint: E,
  given: Arguments<E>,
): Promise<OtherReplicas<Output<E>>> {
  if (isFromPeer(given)) return { answers: [], missing: [] };
  const query = queryOf(endpoint, { ...given, replicas: 'own' });
  const { answers, missing } = await peers.ask(tenant, JSON.stringify({ path: endpoint.path, query }));
  return { answers: [...answers.values()].filter((answer) => answer !== null) as Output<E>[], missing };
}

type Query = HttpRequest['query'];

/** `null` if this replica does not have what was asked for. */
export function peerAnswers(http: HttpHandler): PeerRequests['answer'] {
  return async (tenant, request) => {
    const { path, query } = JSON.parse(request) as { readonly path: string; readonly query: Query };
    if (!SHARED.some((each) => each.path === path))
      throw AppError.invalid(`replicas do not answer ${JSON.stringify(path)}`);
    const read = (more: Query): ReturnType<HttpHandler> =>
      http({
        method: 'GET',
        path: `/api/v2/tocsin/${path}`,
        query: [...query, ...more],
        headers: tenant === '' ? {} : { 'x-scope-orgid': tenant },
        body: new Uint8Array(),
      });
    let { body, status } = await read([]);
    // A shorter page says in `next` where it ends.
    while (path === 'notifications' && typeof body === 'string' && body.length > ANSWER_CHARS_MAX) {
      const { notifications } = JSON.parse(body) as { readonly notifications: readonly unknown[] };
      if (notifications.length < 2) break;
      ({ body, status } = await read([['limit', String(Math.floor(notifications.length / 2))]]));
    }
    if (status === 404) return 'null';
    if (status === 200 && typeof body === 'string') return body;
    throw new AppError('internal', `the answer has the status ${status}`);
  };
}
