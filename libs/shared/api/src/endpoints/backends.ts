/** What the gateway says about the servers behind it. */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { reading } from '../parameters.ts';
import { described, flag, text, texts, time, word } from '../schemas.ts';

export const getBackends = {
  ...reading,
  id: 'getBackends',
  path: 'backends',
  scope: 'unrelated',
  summary: 'The alertmanagers and schedulers of this cluster, with their health and version',
  output: v.object({
    cluster: text,
    clusters: described(texts, 'Each is served below `/clusters/NAME/`, and the first one also at the root.'),
    version: described(text, 'The version of the gateway.'),
    backends: v.array(
      v.object({
        kind: word(['alertmanager', 'scheduler']),
        address: text,
        name: text,
        isHealthy: flag,
        since: time,
        error: v.nullable(text),
        version: v.nullable(text),
        cell: v.exactOptional(text),
      }),
    ),
  }),
} satisfies Endpoint;
export type BackendList = TypeOf<typeof getBackends.output>;

export const getBackendAnswer = {
  ...reading,
  id: 'getBackendAnswer',
  path: 'backends/read',
  summary: 'The answer of one backend; further query parameters are passed on',
  parameters: v.object({
    address: described(text, 'The address of the backend.'),
    path: v.picklist([
      '/api/v2/tocsin/cluster',
      '/api/v2/status',
      '/api/v2/alerts',
      '/api/v1/tocsin/status',
      '/api/v1/alertmanagers',
    ]),
  }),
  output: v.unknown(),
} satisfies Endpoint;
