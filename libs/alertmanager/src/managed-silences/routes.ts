/** All routes for silences. */
import {
  deleteRecurringSilence,
  getRecurringSilences,
  getSilenceImpact,
  getSilencePage,
  postRecurringSilence,
  postSilenceExpiry,
  postSilenceExtension,
  postSilences,
} from '@tocsin/api';
import { BODY_BYTES } from '@tocsin/kernel';
import type { SilenceCall } from '../api-v2/silence-changes.ts';
import { getSilences, postSilence, silencePage, withSilence } from '../api-v2/silences-api.ts';
import { handle } from '../http/handle.ts';
import type { Answer, HttpApiDeps, V2Route } from '../http/route.ts';
import { silenceImpact } from './impact.ts';
import { deleteRecurring, listRecurring, saveRecurring } from './recurring.ts';
import { expireSilences, extendSilences, saveSilences } from './save.ts';

export function silenceRoutes({
  parts: { clock, timers, settings },
  newId,
  startedAt,
}: HttpApiDeps): readonly V2Route[] {
  const callOf = ({ tenant, request }: Pick<SilenceCall, 'tenant' | 'request'>): SilenceCall => ({
    tenant,
    request,
    settings,
    now: clock.wall(),
    newId,
  });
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
    route('GET', 'silences', (call) => getSilences(call, timers)),
    route('POST', 'silences', postSilence, 'silence.save'),
    route('GET', 'silence/{silenceID}', withSilence),
    route('DELETE', 'silence/{silenceID}', withSilence, 'silence.expire'),
    handle(getSilencePage, (call) => silencePage(callOf(call), call.input, timers, startedAt)),
    handle(postSilences, (call) => saveSilences(callOf(call), call.input.body)),
    handle(postSilenceExtension, (call) => extendSilences(callOf(call), call.input.body)),
    handle(postSilenceExpiry, (call) => expireSilences(callOf(call), call.input.body.ids)),
    handle(getSilenceImpact, (call) => silenceImpact(callOf(call), call.input, timers)),
    handle(getRecurringSilences, (call) => listRecurring(callOf(call), timers)),
    handle(postRecurringSilence, (call) => saveRecurring(callOf(call), call.input.body)),
    handle(deleteRecurringSilence, (call) => deleteRecurring(callOf(call), call.input.id)),
  ];
}
