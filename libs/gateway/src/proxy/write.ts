/**
 * @module gateway/proxy/write
 *
 * Sends a change to exactly one replica, and answers when the others have it, too. Otherwise the caller's next read
 * could reach a replica that does not show the change yet.
 *
 * A write that may have arrived is never sent again, because a second silence would outlive the one that its author
 * ends. To make that case rare, the replica must answer a health check right before.
 *
 * Silences and acknowledgements travel through the cluster, and the alertmanager reports which peers have merged
 * them. Rules and routing travel through the store of edits, and each replica is asked to read it at once. A
 * replica that is only late catches up by itself. One that cannot load the change does not, so the write then fails.
 */
import {
  messageOf,
  NOT_LOADED_STATUS,
  NotSentError,
  REPLICA_COUNT,
  REPORT,
  type HttpRequest,
  type HttpResponse,
  type MonoMs,
  type Seams,
} from '@tocsin/kernel';
import { failure, isSuccess, summaryOf } from '../answers.ts';
import type { Backend } from '../backends/backend.ts';
import { isForOtherReplica } from './paths.ts';
import { stickyCookie } from './sticky-cookie.ts';

/** Names the replicas that have not confirmed a write. */
const NOT_APPLIED = 'Tocsin-Not-Applied';
const CONFIRM_MS = 5_000;
/** People need a silence most when a storm of alerts keeps all replicas busy. */
const PATIENT_CHECK_MS = 15_000;
/** Tests of receivers and rules wait for other systems. */
const WRITE_TIMEOUT_MS = 120_000;

/** The first of the replicas that is reachable gets the write. */
export async function writeToOne(
  replicas: readonly Backend[],
  request: HttpRequest,
  seams: Seams,
): Promise<HttpResponse> {
  let refusal: HttpResponse | undefined;
  for await (const backend of answering(replicas)) {
    try {
      const response = await writeTo(backend, replicas, request, seams);
      if (!isForOtherReplica(request, response)) return response;
      refusal = response;
    } catch (error) {
      if (!(error instanceof NotSentError))
        return failure(
          504,
          `${backend.name} did not answer (${messageOf(error)}), so it is unknown whether the change was made; check before you repeat it`,
        );
    }
  }
  return refusal ?? noneReachable(replicas);
}

function noneReachable(replicas: readonly Backend[]): HttpResponse {
  const errors = replicas.map(({ error = 'no connection', name }) => `${name}: ${error}`);
  return failure(503, `nothing was changed, because no replica is reachable (${errors.join('; ')})`);
}

/** Yields each replica right after it has answered a check. If all are too busy for that, it yields the fastest. */
async function* answering(replicas: readonly Backend[]): AsyncGenerator<Backend> {
  const silent: Backend[] = [];
  for (const backend of replicas) {
    if (backend.isReachable && (await backend.check())) yield backend;
    else silent.push(backend);
  }
  const fastest = await new Promise<Backend | undefined>((found) => {
    const checks = silent.map(
      async (backend) => (await backend.check(0, PATIENT_CHECK_MS)) && found(backend),
    );
    void Promise.all(checks).then(() => found(undefined));
  });
  if (fastest !== undefined) yield fastest;
}

async function writeTo(
  backend: Backend,
  replicas: readonly Backend[],
  request: HttpRequest,
  { clock }: Seams,
): Promise<HttpResponse> {
  const deadline = clock.mono() + CONFIRM_MS;
  const revisionBefore = backend.revision;
  // A replica may have several addresses.
  const count = new Set(replicas.map(({ name }) => name)).size;
  const counted = { ...request, headers: { ...request.headers, [REPLICA_COUNT]: String(count) } };
  const response = await backend.send(counted, 'write', WRITE_TIMEOUT_MS).response;
  if (response.status >= 400) return response;
  if (REPORT.version in response.headers) backend.readReport(response);
  const { revision } = backend;
  const isEdit = revision > revisionBefore;
  const others = replicas.filter((each) => each !== backend);
  if (isEdit) await Promise.all(others.map((each) => catchUp(each, revision, deadline, clock)));
  const applied = response.headers[REPORT.applied]?.split(',').map(decodeURIComponent);
  const edited = response.headers[REPORT.edited];
  const unable = others.filter(
    (each) =>
      edited !== undefined && each.isReachable && each.revision >= revision && each.cannotLoad(edited),
  );
  const behind = others.filter(
    (each) =>
      applied?.includes(each.name) === false || (isEdit && each.revision < revision) || unable.includes(each),
  );
  if (behind.length === 0) return response;
  const answer = unable.length === 0 ? response : notLoaded(unable);
  return {
    ...answer,
    headers: { 'Set-Cookie': stickyCookie(backend), ...notApplied(behind), ...answer.headers },
  };
}

const notLoaded = (backends: readonly Backend[]): HttpResponse =>
  failure(
    NOT_LOADED_STATUS,
    `the change is stored, but ${backends.map(({ name }) => name).join(', ')} cannot load it, so the replicas differ; their logs say why. Undo the change, or repair these replicas and reload them`,
  );

async function catchUp(
  backend: Backend,
  revision: number,
  deadline: MonoMs,
  clock: Seams['clock'],
): Promise<void> {
  const leftMs = deadline - clock.mono();
  if (backend.isReachable && backend.revision < revision && leftMs > 0) await backend.check(revision, leftMs);
}

const notApplied = (backends: readonly Backend[]): HttpResponse['headers'] =>
  backends.length === 0 ? {} : { [NOT_APPLIED]: backends.map(({ name }) => encodeURI(name)).join(', ') };

/** Sends a request that each replica must get itself, such as a reload. It fails if a reachable replica fails. */
export async function writeToAll(backends: readonly Backend[], request: HttpRequest): Promise<HttpResponse> {
  const reachable = backends.filter(({ isReachable }) => isReachable);
  if (reachable.length === 0) return noneReachable(backends);
  const failed = new Map<Backend, HttpResponse>();
  await Promise.all(
    reachable.map(async (backend) => {
      const response = await backend
        .send(request, 'repeatable', WRITE_TIMEOUT_MS)
        .response.catch((error: unknown) => ({ status: 504, headers: {}, body: messageOf(error) }));
      if (!isSuccess(response)) failed.set(backend, response);
    }),
  );
  const [first] = failed.values();
  const behind = backends.filter((backend) => failed.has(backend) || !reachable.includes(backend));
  const why = (backend: Backend): string => {
    const response = failed.get(backend);
    if (response !== undefined) return summaryOf(response);
    return (backend.health === 'foreign' && backend.error) || 'unreachable, so it has not got the request';
  };
  return {
    status: first?.status ?? 200,
    headers: { ...first?.headers, 'Content-Type': 'text/plain; charset=utf-8', ...notApplied(behind) },
    body: behind.map((backend) => `${backend.name}: ${why(backend)}\n`).join(''),
  };
}
