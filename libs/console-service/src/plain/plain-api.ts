/**
 * @module console-service/plain/plain-api
 *
 * Answers the questions of the console for a cluster of Prometheus Alertmanagers, as far as their API v2 allows. Each
 * answer is made from reads in the caller's name, so it needs no check of rights besides that in `plain-guard.ts`.
 */
import { foreignProblemPage, meOf, type ApiGroup } from '@tocsin/alertmanager';
import {
  getAlertPage,
  getCluster,
  getMe,
  getProblems,
  getRecurringSilences,
  getSilencePage,
  readInput,
  type Endpoint,
  type Input,
  type Output,
  type ShownAlert,
  type ShownCluster,
  type ShownSilence,
} from '@tocsin/api';
import { OWN_API_ROOT, type HttpRequest, type HttpResponse, type WallMs } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { failure, json, textOf } from '../answers.ts';
import type { Backend } from '../backends/backend.ts';
import { readOf } from '../backends/forwarded-request.ts';
import type { ClusterProxy } from '../proxy/cluster-proxy.ts';

const UNSUPPORTED = failure(
  501,
  'Prometheus Alertmanager does not offer this; it needs a current Tocsin alertmanager',
);

interface Call {
  readonly request: HttpRequest;
  readonly backends: readonly Backend[];
  readonly now: WallMs;
  /** Reads a path below `/api/v2/`. */
  readonly read: <T>(path: string, query?: HttpRequest['query']) => Promise<T>;
}

type Answer = (call: Call) => unknown;

const answering = <E extends Endpoint>(
  endpoint: E,
  answer: (call: Call, input: Input<E>) => Promise<Output<E>> | Output<E>,
): [string, Answer] => [
  endpoint.path,
  (call) => answer(call, readInput(endpoint, { query: call.request.query })),
];

const ANSWERS = new Map([
  answering(getProblems, problems),
  answering(getAlertPage, alerts),
  answering(getSilencePage, silences),
  answering(getRecurringSilences, () => []),
  answering(getCluster, cluster),
  answering(getMe, ({ request }) =>
    meOf({ parts: { settings: {} }, tenantNameOf: () => '', tenantNames: () => [''] }, request),
  ),
]);

/** Tells whether this is a request for Tocsin's API, and no Tocsin alertmanager can answer it. */
export function needsPlainApi(request: HttpRequest, proxy: ClusterProxy): boolean {
  const { identity, path } = request;
  const best = path.startsWith(OWN_API_ROOT) ? proxy.cluster.alertmanager.ranked(request)[0] : undefined;
  // People must be able to sign in to find out that all alertmanagers are unreachable.
  if (best?.isReachable !== true) return path === `${OWN_API_ROOT}me` && identity?.grants?.length === 0;
  return !best.isTocsin;
}

export async function plainApi(
  request: HttpRequest,
  proxy: ClusterProxy,
  now: WallMs,
): Promise<HttpResponse> {
  if (request.method !== 'GET') return UNSUPPORTED;
  const answer = ANSWERS.get(request.path.slice(OWN_API_ROOT.length));
  // An older release of Tocsin knows some of the other routes.
  if (answer === undefined)
    return proxy.forward(request).then((response) => (response.status === 404 ? UNSUPPORTED : response));
  let refusal: HttpResponse | undefined;
  const read = async <T>(path: string, query?: HttpRequest['query']): Promise<T> => {
    const response = await proxy.forward(readOf(request, `/api/v2/${path}`, query));
    if (response.status === 200) return JSON.parse(textOf(response)) as T;
    refusal = response;
    throw new Error(`${path}: status ${response.status}`);
  };
  try {
    return json(await answer({ request, backends: proxy.cluster.alertmanager.backends, now, read }));
  } catch (error) {
    if (refusal === undefined) throw error;
    return refusal;
  }
}

async function problems({ now, read, request }: Call): Promise<Output<typeof getProblems>> {
  const [groups, all] = await Promise.all([
    read<ApiGroup[]>('alerts/groups'),
    read<ShownSilence[]>('silences'),
  ]);
  return foreignProblemPage(
    groups,
    all.filter(({ status }) => status.state === 'active').length,
    request,
    now,
  );
}

async function alerts(
  { read, request }: Call,
  { limit }: Input<typeof getAlertPage>,
): Promise<Output<typeof getAlertPage>> {
  const all = await read<ShownAlert[]>('alerts', request.query);
  all.sort((left, right) => Date.parse(left.startsAt) - Date.parse(right.startsAt));
  return { alerts: all.slice(0, limit), total: all.length };
}

/** There are no pages, because the backend has none either. */
async function silences(
  { read, request }: Call,
  input: Input<typeof getSilencePage>,
): Promise<Output<typeof getSilencePage>> {
  const order = input.sort?.startsWith('-') === true ? -1 : 1;
  const wanted = (await read<ShownSilence[]>('silences', request.query))
    .filter(({ id, status }) => input[status.state] && id === (input.id ?? id))
    .sort((left, right) => order * (Date.parse(left.endsAt) - Date.parse(right.endsAt)));
  return { silences: wanted, total: wanted.length };
}

interface Status {
  readonly cluster: {
    readonly name?: string;
    readonly status: ShownCluster['status'];
    readonly peers?: readonly { readonly name: string; readonly address: string }[];
  };
  readonly versionInfo: { readonly version: string };
}

/** Alertmanager forgets a dead member, so those backends count as missing that are unreachable and have no member. */
async function cluster({ backends, now, read }: Call): Promise<ShownCluster> {
  const {
    cluster: { name = '', peers = [], status },
    versionInfo,
  } = await read<Status>('status');
  const members = peers
    .toSorted((left, right) => compareUtf8(left.name, right.name))
    .map((peer) => ({ isSelf: peer.name === name, isTocsin: false, isAbsent: false, ...peer }));
  const missingMembers = backends
    .filter(({ isReachable }) => !isReachable)
    .slice(0, Math.max(0, backends.length - members.length))
    .map(({ address, since }) => ({ name: address, address, since }));
  const position = Math.max(
    0,
    members.findIndex(({ isSelf }) => isSelf),
  );
  const { version } = versionInfo;
  return {
    name,
    status,
    now,
    version,
    position,
    configurationHash: '',
    members,
    missingMembers,
    findings: [],
  };
}
