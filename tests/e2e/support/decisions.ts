/**
 * Waits until it is safe to count notifications.
 *
 * A test that expects exactly one notification must give every replica the chance to send a second one. A fixed wait
 * is too long on a fast machine, and on a slow one it ends before the duplicate arrives, so that the test passes
 * wrongly. This module instead asks the replicas whether they have flushed each of their groups once more.
 */
import { metricOf } from './metrics.ts';
import { until, type Running } from './processes.ts';

interface Alertmanager {
  readonly url: string;
  /** A replica whose process has ended is ignored. */
  readonly process?: Running;
}

type Headers = Readonly<Record<string, string>>;

interface Events {
  readonly lastId: string;
  readonly events: readonly { readonly decision: { readonly type: string; readonly groupKey?: string } }[];
}

/** This is longer than any `group_interval` of the tests that count notifications. */
const LIMIT_MS = 120_000;
const EVENTS_MAX = 1_000;
/** The flushes of a group do not overlap, so the next flush also shows that one has ended, even if it was muted. */
const ENDS_OF_A_FLUSH = new Set(['deduplicated', 'delivered', 'gave-up', 'resolved-not-sent', 'flush-due']);

/**
 * Resolves when every replica has finished a flush of each group that began after this call. The replicas may be Tocsin
 * or Prometheus Alertmanager, and their receivers must have one integration each. `headers` select a tenant or log in.
 */
export async function untilAllDecided(
  replicas: readonly Alertmanager[],
  headers: Headers = {},
): Promise<void> {
  const running = replicas.filter(({ process }) => process?.isRunning() ?? true);
  if (running.length === 0) throw new Error('no replica is running');
  await Promise.all(
    running.map(async ({ url }) => {
      const { status } = await fetch(`${url}/api/v2/tocsin/status`, { headers });
      const isDecided = await (status === 404 ? watchAlertmanager(url) : watchTocsin(url, headers));
      await until(
        `${url} has flushed all groups`,
        async () => (await isDecided()) || undefined,
        LIMIT_MS,
        200,
      );
    }),
  );
}

async function watchTocsin(url: string, headers: Headers): Promise<() => Promise<boolean>> {
  const [begun, decided] = [new Set<string>(), new Set<string>()];
  let { lastId } = await get<Events>(url, 'tocsin/events?limit=1', headers);
  return async () => {
    // The count is read first, so that a group that ends meanwhile cannot stand in for an undecided one.
    const { counts } = await get<{ counts: { groups: number } }>(url, 'tocsin/status', headers);
    const page = await get<Events>(url, `tocsin/events?limit=${EVENTS_MAX}&after=${lastId}`, headers);
    lastId = page.lastId;
    for (const { type, groupKey = '' } of page.events.map(({ decision }) => decision)) {
      if (begun.has(groupKey) && ENDS_OF_A_FLUSH.has(type)) decided.add(groupKey);
      if (type === 'flush-due') begun.add(groupKey);
      if (type === 'group-gone') for (const groups of [begun, decided]) groups.delete(groupKey);
    }
    return page.events.length < EVENTS_MAX && decided.size >= counts.groups;
  };
}

/**
 * Alertmanager does not report its decisions, but it reads its log once for each flush that is not muted. The first
 * reading of a group may belong to a flush that had already begun, so two are needed.
 */
async function watchAlertmanager(url: string): Promise<() => Promise<boolean>> {
  const queries = (): Promise<number> => metricOf(url, 'alertmanager_nflog_queries_total');
  const groups = async (filter: string): Promise<number> =>
    (await get<readonly unknown[]>(url, `alerts/groups${filter}`)).length;
  const before = await queries();
  return async () => {
    // The API leaves out groups that only wait to notify of their end, so the metric counts all groups.
    const all = await metricOf(url, 'alertmanager_dispatcher_aggregation_groups');
    const muted = (await groups('')) - (await groups('?silenced=false&inhibited=false'));
    return (await queries()) - before >= 2 * (all - muted);
  };
}

async function get<T>(url: string, path: string, headers: Headers = {}): Promise<T> {
  const answer = await fetch(`${url}/api/v2/${path}`, { headers });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return (await answer.json()) as T;
}
