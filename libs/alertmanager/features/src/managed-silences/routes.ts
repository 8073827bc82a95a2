/** Tocsin's own routes for silences. */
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
import { silenceCalls } from '../common/silence-changes.ts';
import { handle } from '../http/handle.ts';
import type { HttpApiDeps, V2Route } from '../http/route.ts';
import { silenceImpact } from './impact.ts';
import { silencePage } from './page.ts';
import { deleteRecurring, listRecurring, saveRecurring } from './recurring.ts';
import { expireSilences, extendSilences, saveSilences } from './save.ts';
import { detailsOf } from './shown.ts';

export function silenceRoutes(deps: HttpApiDeps): readonly V2Route[] {
  const { startedAt } = deps;
  const callOf = silenceCalls(deps);
  return [
    handle(getSilencePage, (call) => silencePage(callOf(call), call.input, { startedAt, detailsOf })),
    handle(postSilences, (call) => saveSilences(callOf(call), call.input.body)),
    handle(postSilenceExtension, (call) => extendSilences(callOf(call), call.input.body)),
    handle(postSilenceExpiry, (call) => expireSilences(callOf(call), call.input.body.ids)),
    handle(getSilenceImpact, (call) => silenceImpact(callOf(call), call.input)),
    handle(getRecurringSilences, (call) => listRecurring(callOf(call))),
    handle(postRecurringSilence, (call) => saveRecurring(callOf(call), call.input.body)),
    handle(deleteRecurringSilence, (call) => deleteRecurring(callOf(call), call.input.id)),
  ];
}
