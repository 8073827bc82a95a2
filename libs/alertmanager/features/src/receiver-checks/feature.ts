/** Checks that people can be reached: canaries, watchdogs, and test messages on demand. */
import { renderTemplate, testReceivers } from '@tocsin/api';
import { BODY_BYTES, type WallMs } from '@tocsin/kernel';
import type { Feature } from '../feature.ts';
import { malformed } from '../http/answer.ts';
import { handle } from '../http/handle.ts';
import { mediaTypeOf } from '../http/negotiation.ts';
import { refusedCaller } from '../http/route.ts';
import { startCanaries } from './canaries.ts';
import { sendTests, testAsGrafana, type TestDeps } from './receiver-tests-api.ts';
import { previewTemplate } from './template-preview.ts';
import { startWatchdogs } from './watchdogs.ts';

const NAME = 'receiver-checks';

export const receiverChecks = (isApiOwned: TestDeps['isApiOwned']): Feature => ({
  name: NAME,
  settings: ['canary', 'watchdogs'],
  start(tenant) {
    const absentSince = new Map<string, WallMs>();
    return {
      on: {
        configured: ({ configuration }) => {
          const { alerts, log, parts, running } = tenant;
          const { notifier, stop } = running;
          const timers = parts.featureErrors.timersOf(NAME);
          const onError = (error: unknown): void => parts.featureErrors.add(NAME, error);
          running.whenReady(() => {
            startCanaries({ ...parts, timers, onError, log, notifier, stop }, configuration);
            startWatchdogs({ ...parts, timers, alerts, stop }, configuration.watchdogs ?? [], absentSince);
          });
        },
      },
    };
  },
  routes: (deps) => [
    handle(testReceivers, (call) => sendTests({ ...deps, isApiOwned }, call)),
    handle(renderTemplate, (call) =>
      deps.turns.take(call.request, () => Promise.resolve(previewTemplate(call))),
    ),
  ],
  otherRoutes: (deps) => [
    {
      method: 'POST',
      path: '/api/alertmanager/grafana/config/api/v1/receivers/test',
      right: 'edit',
      bodyBytesMax: BODY_BYTES.form,
      action: 'receiver.test',
      answer: (request) => {
        const refusal = refusedCaller(deps, request);
        if (refusal !== undefined) return refusal;
        if (mediaTypeOf(request) !== 'application/json')
          return malformed(415, 415, 'expected application/json');
        return testAsGrafana({ ...deps, isApiOwned }, deps.tenantOf(request), request);
      },
    },
  ],
});
