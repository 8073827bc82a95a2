/**
 * @module alertmanager-features/http/peers
 *
 * Lets any replica answer for all of them. A feature lists the methods that other replicas may call, and calls them
 * with `callOthers`. Input and output are JSON. An endpoint of the HTTP API can be such a method, with its query as the
 * input. A replica that lacks the method, or whose answer does not fit, is reported as missing.
 */
import { ANSWER_CHARS_MAX, type PeerRequests, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import { checkAnswer, queryOf, type Arguments, type Endpoint, type Output } from '@tocsin/api';
import { AppError, OWN_API_ROOT, type HttpHandler, type HttpRequest } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

export interface PeerMethod<Deps, Input, Answer> {
  readonly name: string;
  /** The schema of its answers. Every method may also answer null, which means that the replica has nothing. */
  readonly output?: Endpoint['output'];
  readonly answer: (tenant: TenantAlertmanager, input: Input, deps: Deps) => Promise<Answer>;
}

export interface OtherReplicas<T> {
  /** Null is left out. */
  readonly answers: readonly T[];
  /** Names of the replicas that did not answer. */
  readonly missing: readonly string[];
}

export async function callOthers<Input, Answer>(
  peers: PeerRequests,
  tenant: Tenant,
  { name, output }: PeerMethod<never, Input, Answer>,
  input: Input,
): Promise<OtherReplicas<NonNullable<Answer>>> {
  const request = JSON.stringify({ call: name, input });
  const { answers, missing } = await peers.ask(tenant, request, (answer) => {
    if (answer !== null) checkAnswer(name, output, answer);
  });
  return { answers: [...answers.values()].filter((each) => each !== null) as NonNullable<Answer>[], missing };
}

/** A method with its dependencies. */
export type BoundMethod = PeerMethod<void, never, unknown>;

export const bound = <Deps>({ name, answer }: PeerMethod<Deps, never, unknown>, deps: Deps): BoundMethod => ({
  name,
  answer: (tenant, input) => answer(tenant, input, deps),
});

/** Answers the calls of other replicas. */
export function peerAnswers(
  tenantOf: (name: string) => TenantAlertmanager,
  methods: readonly BoundMethod[],
): PeerRequests['answer'] {
  return async (tenant, request) => {
    const { call, input } = JSON.parse(request) as Readonly<Record<string, unknown>>;
    const method = methods.find(({ name }) => name === call);
    if (method === undefined) throw AppError.invalid(`replicas do not answer ${JSON.stringify(call)}`);
    return JSON.stringify(await method.answer(tenantOf(tenant), input as never));
  };
}

/** Makes a method of an endpoint with the parameter `replicas`. It answers null instead of status 404. */
export const methodOf = <E extends Endpoint>({
  output,
  path,
}: E): PeerMethod<HttpHandler, HttpRequest['query'], Output<E> | null> => ({
  name: path,
  output,
  async answer({ tenant }, query, http) {
    const headers = tenant === '' ? {} : { 'x-scope-orgid': tenant };
    for (let limit = Infinity; ;) {
      const shorter = limit === Infinity ? [] : [['limit', String(limit)] as const];
      const { body, status } = await http({
        method: 'GET',
        path: OWN_API_ROOT + path,
        query: [...query, ...shorter],
        headers,
        body: new Uint8Array(),
      });
      if (status === 404) return null;
      if (status !== 200 || typeof body !== 'string')
        throw new AppError('internal', `the answer has the status ${status}`);
      const answer = JSON.parse(body) as Output<E> & { readonly notifications?: readonly unknown[] };
      // A shorter page of notifications says in `next` where it ends. It may exceed the limit, which shrinks anyway.
      limit = Math.min(limit, answer.notifications?.length ?? 0) >> 1;
      if (body.length <= ANSWER_CHARS_MAX || limit === 0) return answer;
    }
  },
});

/** Replicas answer each other with IDs instead of names, because the one that asks merges the answers by ID. */
export const isFromPeer = ({ replicas }: { readonly replicas?: string | undefined }): boolean =>
  replicas === 'own';

/** Calls the method of an endpoint, unless the request comes from another replica. Peers answer only for themselves. */
export const askOthers = <E extends Endpoint>(
  peers: PeerRequests,
  tenant: Tenant,
  endpoint: E,
  given: Arguments<E>,
): Promise<OtherReplicas<Output<E>>> =>
  isFromPeer(given)
    ? Promise.resolve({ answers: [], missing: [] })
    : callOthers(peers, tenant, methodOf(endpoint), queryOf(endpoint, { ...given, replicas: 'own' }));
