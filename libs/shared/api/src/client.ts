/** Calls endpoints. The console and the command line each bring their own way to send a request. */
import { AppError, type HttpRequest } from '@tocsin/kernel';
import * as v from 'valibot';
import type { Arguments, Endpoint, Output } from './endpoint.ts';
import { errorOf } from './input.ts';

/** `path` is like that of an endpoint. Resolves with the parsed JSON of a successful answer, and rejects otherwise. */
type Send = (method: Endpoint['method'], path: string, body: unknown) => Promise<unknown>;

/** Returns the parameters that are not in the path, in the order of the declaration. */
export function queryOf<E extends Endpoint>(
  { parameters, path }: E,
  given: Arguments<E>,
): HttpRequest['query'] {
  return Object.keys(parameters?.entries ?? {})
    .filter((name) => !path.includes(`{${name}}`))
    .flatMap((name) => textsOf(given, name).map((text) => [name, text] as const));
}

const textsOf = (given: object, name: string): readonly string[] =>
  [(given as Readonly<Record<string, string | number | boolean | undefined>>)[name] ?? []].flat().map(String);

/** Returns the path of the endpoint with its parameters. */
export function pathOf<E extends Endpoint>(endpoint: E, given: Arguments<E>): string {
  const query = queryOf(endpoint, given).map(([name, text]) => `${name}=${encodeURIComponent(text)}`);
  const path = endpoint.path.replaceAll(/\{(\w+)\}/g, (_, name: string) =>
    encodeURIComponent(textsOf(given, name).join('')),
  );
  return query.length === 0 ? path : `${path}?${query.join('&')}`;
}

/** Throws AppError `unavailable` if the parsed JSON of an answer does not fit the schema. It may have further fields. */
export function checkAnswer(request: string, output: Endpoint['output'], answer: unknown): void {
  if (output === undefined) return;
  const [issue] = v.safeParse(output, answer, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return;
  const reason = errorOf(output, issue).message;
  throw new AppError('unavailable', `cannot read the answer to ${request}: ${reason}`, {
    facts: { isAnswer: true },
  });
}

/** Returns the answer unchanged, with the fields that only newer releases know. Throws like `checkAnswer`. */
export function checkedAnswer<E extends Endpoint>({ method, output, path }: E, answer: unknown): Output<E> {
  checkAnswer(`${method} ${path}`, output, answer);
  return answer as Output<E>;
}

/** Returns undefined where `checkedAnswer` throws. */
export const answerIfValid = <E extends Endpoint>(endpoint: E, answer: unknown): Output<E> | undefined =>
  v.is(endpoint.output ?? v.unknown(), answer) ? (answer as Output<E>) : undefined;

/** Rejects like `send`, or like `checkedAnswer`. */
export async function callEndpoint<E extends Endpoint>(
  send: Send,
  endpoint: E,
  given: Arguments<E>,
): Promise<Output<E>> {
  const { body } = given as { readonly body?: unknown };
  return checkedAnswer(endpoint, await send(endpoint.method, pathOf(endpoint, given), body));
}
