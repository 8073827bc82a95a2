/** Finds the alertmanagers and schedulers behind the URLs of `tocsin doctor`, and asks them for their reports. */
import { AlertDigest } from '@tocsin/alertmanager-features';
import { answerIfValid, checkedAnswer, getBackends, getCluster, getSchedulerStatus } from '@tocsin/api';
import type { ClusterReport, FreshReport, SchedulerReport, Server, Servers } from '@tocsin/doctor';
import { AppError, onAppError } from '@tocsin/kernel';
import { isNotFound, listOf, withoutPassword } from '../alertmanager-client.ts';
import type { CommandDeps } from '../command.ts';

type Deps = Pick<CommandDeps, 'client' | 'wall'>;

/** Reads a path of one server, directly or through a gateway. */
type Read = (path: string, query?: string) => Promise<unknown>;

interface Backend {
  readonly kind: 'alertmanager' | 'scheduler';
  readonly address: string;
}

/** Each of `urls` is that of an alertmanager or of a gateway, which stands for all of its backends. */
export async function findServers(
  deps: Deps,
  urls: readonly string[],
  schedulerUrls: readonly string[],
): Promise<Servers> {
  const direct = (
    kind: Backend['kind'],
    url: string,
    client = deps.client(url),
  ): Backend & { readonly read: Read } => {
    return {
      kind,
      address: withoutPassword(url),
      read: (path, query) => client.get(query === undefined ? path : `${path}?${query}`),
    };
  };
  const behind = async (url: string): Promise<readonly ReturnType<typeof direct>[]> => {
    const client = deps.client(url);
    // If the server fails, the request for its report says so.
    const answer = await client.get(`tocsin/${getBackends.path}`).catch(onAppError(() => undefined));
    return (
      answerIfValid(getBackends, answer)?.backends.map(({ address, kind }) => ({
        kind,
        address,
        read: (path, query = '') =>
          client.get(
            `tocsin/backends/read?${new URLSearchParams({ address, path }).toString()}${query && '&'}${query}`,
          ),
      })) ?? [direct('alertmanager', url, client)]
    );
  };
  const all = [
    ...(await Promise.all(urls.map(behind))).flat(),
    ...schedulerUrls.map((url) => direct('scheduler', url)),
  ];
  // Several gateways have the same backends.
  const distinct = [...new Map(all.map((each) => [each.address, each])).values()];
  const serversOf = <T>(kind: Backend['kind'], ask: (read: Read) => Promise<T>): readonly Server<T>[] =>
    distinct
      .filter((each) => each.kind === kind)
      .map(({ address, read }) => ({ url: address, ask: () => ask(read).catch(rethrow) }));
  return {
    alertmanagers: serversOf('alertmanager', (read) => alertmanagerReport(read, deps.wall())),
    schedulers: serversOf('scheduler', schedulerReport),
  };
}

/** The finding names the server, so the request is removed from the message. */
function rethrow(error: unknown): never {
  if (!(error instanceof AppError)) throw error;
  const isRefused = error.facts['status'] === 401 || error.facts['status'] === 403;
  const { why } = error.facts;
  throw new AppError(isRefused ? 'permission' : error.code, typeof why === 'string' ? why : error.message);
}

const schedulerReport = async (read: Read): Promise<SchedulerReport> =>
  checkedAnswer(getSchedulerStatus, await read(getSchedulerStatus.path));

/** Works with any Alertmanager: what only Tocsin reports is replaced by data from the common API. */
async function alertmanagerReport(read: Read, now: number): Promise<FreshReport> {
  try {
    const answer = checkedAnswer(getCluster, await read('/api/v2/tocsin/cluster', 'fresh=true&replicas=all'));
    if (answer.alerts !== undefined) return { ...answer, alerts: answer.alerts };
  } catch (error) {
    // Tocsin also answers with 404 if it does not know the tenant, and then does so again below.
    if (!isNotFound(error)) throw error;
  }
  const [status, alerts] = await Promise.all([read('/api/v2/status'), read('/api/v2/alerts')]);
  return foreignReport(status as ForeignStatus, listOf<ForeignAlert>(alerts, 'alerts'), now);
}

interface ForeignStatus {
  readonly cluster: {
    readonly name?: string;
    readonly status: ClusterReport['status'];
    readonly peers?: readonly { readonly name: string; readonly address: string }[];
  };
  readonly versionInfo: { readonly version: string };
}
interface ForeignAlert {
  readonly fingerprint: string;
  readonly startsAt: string;
  readonly endsAt: string;
}

function foreignReport(
  { cluster, versionInfo }: ForeignStatus,
  alerts: readonly ForeignAlert[],
  now: number,
): ClusterReport {
  const { name = '', status, peers = [] } = cluster;
  const members = peers
    .map((peer) => ({
      ...peer,
      isSelf: peer.name === name,
      // This server does not know its cluster; others that were queried may.
      isTocsin: peer.name !== name,
      isAbsent: false,
    }))
    .toSorted((left, right) => (left.name < right.name ? -1 : 1));
  const digest = new AlertDigest(now);
  for (const { fingerprint, startsAt, endsAt } of alerts)
    digest.add({ fingerprint, startsAtMs: Date.parse(startsAt), endsAtMs: Date.parse(endsAt) });
  return {
    name,
    status,
    members,
    position: Math.max(
      0,
      members.findIndex(({ isSelf }) => isSelf),
    ),
    version: versionInfo.version,
    configurationHash: '',
    alerts: digest.value,
  };
}
