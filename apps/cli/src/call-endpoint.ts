/** This is apart from the client, so that only the commands that need the schemas load them. */
import { callEndpoint, type Arguments, type Endpoint, type Output } from '@tocsin/api';
import type { AlertmanagerClient } from './alertmanager-client.ts';
import type { Arguments as Flags } from './arguments.ts';

/** Returns the flags that have the names of parameters, with `-` for `_`. The server checks their values. */
export const flagsAsParameters = <E extends Endpoint>({ parameters }: E, { flags }: Flags): Arguments<E> =>
  Object.fromEntries(
    Object.keys(parameters?.entries ?? {}).map((name) => [name, flags.get(name.replaceAll('_', '-'))]),
  ) as Arguments<E>;

/** Calls an endpoint of Tocsin, and checks its answer. Rejects with AppError. */
export const call = <E extends Endpoint>(
  client: AlertmanagerClient,
  endpoint: E,
  given: Arguments<E>,
): Promise<Output<E>> =>
  callEndpoint(
    (method, path, body) =>
      method === 'POST'
        ? client.post(`tocsin/${path}`, body)
        : client[method === 'GET' ? 'get' : 'delete'](`tocsin/${path}`),
    endpoint,
    given,
  );
