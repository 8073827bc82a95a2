import { checkedAnswer, type Endpoint, type Output } from '@tocsin/api';
import { inErrorForm, messageOf, type Cancel, type HttpResponse } from '@tocsin/kernel';
import { formatMillis, instantOf } from '@tocsin/model';
import { failure, json, textOf } from '../answers.ts';
import { readOf } from '../backends/forwarded-request.ts';
import type { Call } from '../own-routes.ts';
import { NO_SCHEDULERS } from '../proxy/cluster-proxy.ts';
import type { Asked } from './merged-rules.ts';

/** The browser waits 8 seconds. */
const ANSWER_MS = 7_000;
/** After the first answer, the other schedulers have this long. */
const OTHERS_MS = 1_000;

/**
 * Sends a read to all reachable schedulers, and answers with what `merge` makes of their JSON. If none has an answer,
 * the refusal of one is passed on. A scheduler whose answer does not fit the declaration counts as missing.
 */
export async function askSchedulers<E extends Endpoint>(
  { parts: { clock, timers }, proxy, request: given }: Call,
  endpoint: E,
  path: string,
  merge: (answers: ReadonlyMap<string, Output<E>>) => object,
): Promise<HttpResponse> {
  const { backends } = proxy.cluster.scheduler;
  const request = readOf(given, path, given.query);
  if (backends.length === 0) return NO_SCHEDULERS;
  const answers = new Map<string, Output<E>>();
  const missing = new Map(backends.map(({ error, name }) => [name, error ?? 'no answer']));
  const schedulers = [...missing.keys()];
  const reachable = backends.filter(({ isReachable }) => isReachable);
  // Schedulers that have all failed their health check may only be busy.
  const asked = reachable.length > 0 ? reachable : backends;
  const open = new Map(asked.map((backend) => [backend, backend.send(request, 'repeatable', ANSWER_MS)]));
  let refusal: HttpResponse | undefined;
  let cancelTimer: Cancel | undefined;
  await Promise.all(
    [...open].map(async ([backend, sent]) => {
      try {
        const response = await sent.response.finally(() => open.delete(backend));
        if (response.status === 200)
          answers.set(backend.name, checkedAnswer(endpoint, JSON.parse(textOf(response))));
        else refusal = response;
        if (response.status === 200 || response.status === 404) missing.delete(backend.name);
        if (answers.size > 0)
          cancelTimer ??= timers.after(OTHERS_MS, () => open.forEach(({ cancel }) => cancel()));
      } catch (error) {
        missing.set(backend.name, messageOf(error));
      }
    }),
  );
  cancelTimer?.();
  if (answers.size === 0)
    return (
      refusal ??
      inErrorForm(
        failure(503, `no scheduler answers (${[...missing].map((pair) => pair.join(': ')).join('; ')})`),
        { missingReplicas: [...missing.keys()] },
      )
    );
  const about: Asked = {
    at: formatMillis(instantOf(clock.wall())),
    schedulers,
    missingReplicas: [...missing.keys()],
  };
  return json({ ...about, ...merge(answers) });
}
