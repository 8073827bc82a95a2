/** Connects an endpoint of `libs/shared/api` with its handler. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { readInput, type Endpoint, type Input, type Output } from '@tocsin/api';
import type { Answer } from '@tocsin/http-handlers';
import { OWN_API_ROOT, type HttpRequest } from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';
import { empty, ok } from './answer.ts';
import { parseJson } from './post-body.ts';
import type { V2Route } from './route.ts';

export interface Call<E extends Endpoint> {
  /** The parameters and the body, which fit the declaration. */
  readonly input: Input<E>;
  readonly tenant: TenantAlertmanager;
  /** Says who calls, and takes the record for the audit trail. */
  readonly request: HttpRequest;
  /** A handler may add headers of a successful answer here. */
  readonly headers: Record<string, string>;
}

/** The handler refuses a request by throwing AppError. */
export const handle = <E extends Endpoint>(
  endpoint: E,
  handler: (call: Call<E>) => Output<E> | Promise<Output<E>>,
): V2Route =>
  handleAsText(endpoint, async (call) => {
    const output = await handler(call);
    const response = endpoint.output === undefined ? empty(200) : ok(output);
    return { ...response, headers: { ...response.headers, ...call.headers } };
  });

/** For streams, and for handlers that print their JSON themselves because that is faster. */
export const handleAsText = <E extends Endpoint>(
  endpoint: E,
  handler: (call: Call<E>) => Answer,
): V2Route => ({
  ...endpoint,
  path: OWN_API_ROOT + endpoint.path,
  endpoint,
  answer(request, tenant, inPath) {
    const body = endpoint.body && parseJson('request', bodyText(request));
    const input = readInput(endpoint, { query: request.query, inPath, body });
    return handler({ input, tenant, request, headers: {} });
  },
});
