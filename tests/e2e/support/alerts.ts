/** Creates alerts like a client, and finds notifications about them. */
import type { Replica } from './cluster.ts';
import { until } from './processes.ts';
import type { Seen, SinkProcess } from './sink.ts';

const AN_HOUR_MS = 3_600_000;

export interface PostedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly endsAt: string;
}

/** Fires for the next hour. */
export const firing = (name: string, startsAtMs: number = Date.now()): PostedAlert => ({
  labels: { alertname: name },
  startsAt: new Date(startsAtMs).toISOString(),
  endsAt: new Date(Date.now() + AN_HOUR_MS).toISOString(),
});

/** Resolved since now. */
export const resolved = (name: string, startsAtMs: number = Date.now() - 60_000): PostedAlert => ({
  labels: { alertname: name },
  startsAt: new Date(startsAtMs).toISOString(),
  endsAt: new Date().toISOString(),
});

/** Sends the alerts to all replicas at once, like Prometheus. */
export async function postAlerts(
  replicas: readonly Replica[],
  alerts: readonly PostedAlert[],
): Promise<void> {
  await Promise.all(replicas.map((replica) => replica.post('alerts', alerts)));
}

/** Like `postAlerts`, but ignores unreachable replicas. Clients do not retry for them, either. */
export async function postAlertsToReachable(
  replicas: readonly Replica[],
  alerts: readonly PostedAlert[],
): Promise<void> {
  await Promise.allSettled(replicas.map((replica) => replica.post('alerts', alerts)));
}

export const firingNotificationsOf = (seen: readonly Seen[], name: string): readonly Seen[] =>
  seen.filter((each) => each.firing.includes(name));
export const resolvedNotificationsOf = (seen: readonly Seen[], name: string): readonly Seen[] =>
  seen.filter((each) => each.resolved.includes(name));

/** Counts the notifications about each alert, like `{ Disk: '1 firing, 1 resolved' }`. */
export function countsOf(seen: readonly Seen[], names: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    names.map((name) => [
      name,
      `${firingNotificationsOf(seen, name).length} firing, ${resolvedNotificationsOf(seen, name).length} resolved`,
    ]),
  );
}

export const sameCounts = (names: readonly string[], counts: string): Readonly<Record<string, string>> =>
  Object.fromEntries(names.map((name) => [name, counts]));

export const untilFiring = async (sink: SinkProcess, names: readonly string[]): Promise<void> => {
  await until(`the sink is notified that ${names.join(', ')} fires`, async () => {
    const seen = await sink.seen();
    return names.every((name) => firingNotificationsOf(seen, name).length > 0) ? true : undefined;
  });
};
export const untilResolved = async (sink: SinkProcess, names: readonly string[]): Promise<void> => {
  await until(`the sink is notified that ${names.join(', ')} is resolved`, async () => {
    const seen = await sink.seen();
    return names.every((name) => resolvedNotificationsOf(seen, name).length > 0) ? true : undefined;
  });
};

/** Silences an alert name for an hour, and returns the ID of the silence. */
export async function silence(replica: Replica, name: string): Promise<string> {
  const answer = (await replica.post('silences', {
    matchers: [{ name: 'alertname', value: name, isRegex: false, isEqual: true }],
    startsAt: new Date().toISOString(),
    endsAt: new Date(Date.now() + AN_HOUR_MS).toISOString(),
    createdBy: 'e2e',
    comment: `made on ${replica.name}`,
  })) as { silenceID: string };
  return answer.silenceID;
}

/** Waits until every replica shows the silence in this state. */
export async function untilSilence(
  replicas: readonly Replica[],
  id: string,
  state: 'active' | 'expired',
): Promise<void> {
  for (const replica of replicas) {
    await until(`silence ${id} is ${state} on ${replica.name}`, async () => {
      const shown = (await replica.api(`silence/${id}`)) as { status: { state: string } };
      return shown.status.state === state ? true : undefined;
    });
  }
}
