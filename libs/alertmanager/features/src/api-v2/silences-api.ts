/** `/api/v2/silences` and `/api/v2/silence/{id}`. */
import type { Answer } from '@tocsin/http-handlers';
import { areMatchersInScope, BODY_BYTES, type HttpResponse } from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';
import { querySilences, silenceJson } from '../common/shown-silences.ts';
import { silenceCalls, endSilences, storeSilence, type SilenceCall } from '../common/silence-changes.ts';
import { empty, malformed, ok, okJson } from '../http/answer.ts';
import { jsonList } from '../http/json-slices.ts';
import { readSilence } from '../http/post-body.ts';
import type { HttpApiDeps, V2Route } from '../http/route.ts';

// Upstream also accepts ids without dashes, although no silence has one.
const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;

export function silenceRoutes(deps: HttpApiDeps): readonly V2Route[] {
  const callOf = silenceCalls(deps);
  const route = (
    method: string,
    path: string,
    answer: (call: SilenceCall, id: string) => Answer,
    action?: string,
  ): V2Route => ({
    method,
    path: `/api/v2/${path}`,
    right: method === 'GET' ? 'view' : 'respond',
    scope: 'checked',
    ...(method === 'POST' && { bodyBytesMax: BODY_BYTES.list }),
    ...(action !== undefined && { action }),
    answer: (request, tenant, { silenceID = '' }) => answer(callOf({ tenant, request }), silenceID),
  });
  return [
    route('GET', 'silences', getSilences),
    route('POST', 'silences', postSilence, 'silence.save'),
    route('GET', 'silence/{silenceID}', withSilence),
    route('DELETE', 'silence/{silenceID}', withSilence, 'silence.expire'),
  ];
}

function getSilences(call: SilenceCall): HttpResponse {
  const found = querySilences(call);
  return okJson(jsonList(found, call.tenant.parts.timers, (silence) => silenceJson(silence, call.now)));
}

async function postSilence(call: SilenceCall): Promise<HttpResponse> {
  return ok({ silenceID: await storeSilence(call, readSilence(bodyText(call.request))) });
}

async function withSilence(call: SilenceCall, id: string): Promise<HttpResponse> {
  const { tenant, request, now } = call;
  if (!UUID.test(id))
    return malformed(422, 601, `silenceID in path must be of type uuid: ${JSON.stringify(id)}`);
  const silence = tenant.log.silences.get(id.toLowerCase());
  if (silence === undefined) return empty(404);
  if (request.method === 'GET')
    return areMatchersInScope(request.scope, silence.matcherSets)
      ? okJson(`${silenceJson(silence, now)}\n`)
      : empty(404);
  await endSilences(call, [silence]);
  return empty(200);
}
