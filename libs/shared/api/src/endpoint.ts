/**
 * @module api/endpoint
 *
 * An endpoint that only Tocsin has is declared once, as plain data in `endpoints/`. The server's validation
 * (`input.ts`), the OpenAPI document (`openapi.ts`), the client (`client.ts`) and the types all come from it.
 *
 * Clients check answers, also those of replicas of another release. So they ignore unknown fields, and fixed words
 * are declared with `word`, which accepts new ones. After 0.1.0, a field that is added to an output must be optional.
 */
import type { RouteAccess } from '@tocsin/kernel';
import type * as v from 'valibot';

export interface Endpoint extends RouteAccess {
  /** The `operationId` in the OpenAPI document. */
  readonly id: string;
  readonly method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  /** Below `/api/v2/tocsin/`, like `acks/{id}`. Those of the scheduler begin with a slash, and are complete. */
  readonly path: string;
  /** If false, an endpoint that is not a GET is as open as those of upstream. */
  readonly isAdminApi?: boolean;
  readonly summary: string;
  readonly description?: string;
  /** Strings, numbers, flags, or lists for repeated parameters. Those that the path does not name are in the query. */
  readonly parameters?: v.ObjectSchema<v.ObjectEntries, undefined>;
  /** A JSON object. */
  readonly body?: v.GenericSchema;
  /** The JSON of status 200. Without it, the answer is empty. */
  readonly output?: v.GenericSchema;
  /** The media type of an answer that is not JSON. */
  readonly produces?: string;
  /** What the statuses of the handler's own errors mean. */
  readonly errors?: Readonly<Record<number, string>>;
}

type Frozen<T> = T extends object ? { readonly [K in keyof T]: Frozen<T[K]> } : T;

/** The type of the values that a schema describes. */
export type TypeOf<S extends v.GenericSchema> = Frozen<v.InferOutput<S>>;

/** What a client passes: the parameters by their names, and `body`. */
export type Arguments<E extends Endpoint> = object &
  (E extends { parameters: infer S extends v.GenericSchema } ? Frozen<v.InferInput<S>> : unknown) &
  (E extends { body: infer S extends v.GenericSchema }
    ? { readonly body: Frozen<v.InferInput<S>> }
    : unknown);

/** What a handler gets: the arguments with their defaults. */
export type Input<E extends Endpoint> = (E extends { parameters: infer S extends v.GenericSchema }
  ? TypeOf<S>
  : unknown) &
  (E extends { body: infer S extends v.GenericSchema } ? { readonly body: TypeOf<S> } : unknown);

export type Output<E extends Endpoint> = E extends { output: infer S extends v.GenericSchema }
  ? TypeOf<S>
  : void;
