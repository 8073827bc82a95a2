/**
 * Plays one Prometheus for each tenant, and compares what has really fired with what the sink has received.
 *
 * As in Prometheus, an alert is sent when it begins or ends, and then once a minute. It is valid for 4 minutes, and a
 * post that fails is not retried. All senders have one address in front of the cells: a sender keeps its connection to
 * a replica until a post fails, and then gets another replica that is ready.
 *
 * Each alert has its own name, and must be in a group of its own.
 */
import { callAs, eventually } from './cells.ts';
import { replicaAt, type Replica } from './cluster.ts';
import { pace, type Stage } from './processes.ts';
import type { Seen, SinkProcess } from './sink.ts';

const REPEAT_MS = 60_000;
const VALID_MS = 4 * REPEAT_MS;
const TICK_MS = 250;
const STALL = /^ts=(\S+) .*Main thread has stalled/gm;

export interface SentAlert {
  readonly tenant: string;
  readonly name: string;
  readonly startedAt: number;
  /** Nobody must be notified of it. */
  readonly isMuted: boolean;
  endedAt?: number;
  /** When it is sent next. */
  dueAt: number;
  /** When the last post began that was accepted. */
  acceptedAt: number;
}

/** Lists alerts by what went wrong with them. */
export interface Verdict {
  readonly lost: readonly string[];
  /** It has ended, and the last message says that it fires. */
  readonly leftOpen: readonly string[];
  readonly duplicated: readonly string[];
  readonly falselyResolved: readonly string[];
  /** A message said that it fires after another had reported its end. */
  readonly outdated: readonly string[];
  readonly notifiedThoughMuted: readonly string[];
}

export class Senders {
  readonly #sink: SinkProcess;
  readonly #tenants: readonly string[];
  readonly #replicas: () => readonly Replica[];
  readonly #alerts: SentAlert[] = [];
  readonly #connections = new Map<string, number>();
  readonly #failures: string[] = [];
  readonly #messages = new Map<string, Seen[]>();
  #messagesRead = 0;
  #isOver = false;

  constructor(
    stage: Stage,
    sink: SinkProcess,
    tenants: readonly string[],
    replicas: () => readonly Replica[],
  ) {
    this.#sink = sink;
    this.#tenants = tenants;
    this.#replicas = replicas;
    for (const tenant of tenants) void this.#send(tenant);
    stage.onEnd(() => void (this.#isOver = true));
    stage.onFail(() => ['--- posts that failed', ...this.#failures].join('\n'));
  }

  /** Connects the senders of these tenants to all replicas in turn. */
  spread(tenants: readonly string[]): void {
    for (const [index, tenant] of tenants.entries()) this.#connections.set(tenant, index);
  }

  fire(tenant: string, kind: string, { isMuted = false } = {}): SentAlert {
    const name = `${kind}_${tenant}_${this.#alerts.length}`;
    const alert = { tenant, name, isMuted, startedAt: Date.now(), dueAt: 0, acceptedAt: 0 };
    this.#alerts.push(alert);
    return alert;
  }

  end(alert: SentAlert): void {
    alert.endedAt = Date.now();
    alert.dueAt = 0;
  }

  /** While `run` runs, a new alert begins for one tenant after the other. Each ends when it was notified. */
  async underLoad<T>(run: () => Promise<T>, tenants = this.#tenants, everyMs = 500): Promise<T> {
    const state = { isOver: false };
    const load = async (): Promise<void> => {
      const firing = new Set<SentAlert>();
      for (let count = 0; !state.isOver; count++) {
        firing.add(this.fire(tenants[count % tenants.length] ?? '', 'Load'));
        await this.#readSink();
        for (const alert of firing)
          if (this.messagesOf(alert).length > 0 && firing.delete(alert)) this.end(alert);
        await pace(everyMs);
      }
    };
    const [result] = await Promise.all([run().finally(() => (state.isOver = true)), load()]);
    return result;
  }

  /** Returns the messages about an alert that had arrived at this path when the sink was last read. */
  messagesOf({ name }: SentAlert, path = '/hook'): readonly Seen[] {
    return (this.#messages.get(name) ?? []).filter((each) => each.path === path);
  }

  /** Waits until the latest message about each alert says what is true. */
  async untilNotified(alerts: readonly SentAlert[] = this.#alerts, path = '/hook'): Promise<void> {
    await eventually('all alerts are notified', async () => {
      await this.#readSink();
      const isWaiting = (alert: SentAlert): boolean =>
        !alert.isMuted &&
        this.messagesOf(alert, path).at(-1)?.status !== (alert.endedAt === undefined ? 'firing' : 'resolved');
      const waiting = alerts.filter(isWaiting).map((alert) => this.#storyOf(alert));
      if (waiting.length > 0) throw new Error(`waiting for:\n${waiting.join('\n')}`);
      return true;
    });
  }

  /** Waits until a post of each alert that begins after `since` was accepted. By default, these are all that fire. */
  async untilAccepted(
    since: number,
    alerts: readonly SentAlert[] = this.#alerts.filter(({ endedAt }) => endedAt === undefined),
  ): Promise<void> {
    await eventually('all alerts are accepted', () => alerts.every(({ acceptedAt }) => acceptedAt >= since));
  }

  alertsOf(tenants: readonly string[]): readonly SentAlert[] {
    return this.#alerts.filter(({ tenant }) => tenants.includes(tenant));
  }

  async verdict(alerts: readonly SentAlert[] = this.#alerts): Promise<Verdict> {
    await this.#readSink();
    // An alert that was notified as firing, and then as resolved, has the letters "fr".
    const where = (isWrong: (letters: string, alert: SentAlert) => boolean): readonly string[] =>
      alerts
        .filter((alert) =>
          isWrong(
            this.messagesOf(alert)
              .map(({ status }) => status[0])
              .join(''),
            alert,
          ),
        )
        .map((alert) => this.#storyOf(alert));
    return {
      lost: where((letters, { isMuted }) => !isMuted && !letters.includes('f')),
      leftOpen: where((letters, { endedAt }) => endedAt !== undefined && letters.endsWith('f')),
      duplicated: where(
        (letters, alert) => (letters.match(/(.)(?=\1)/g)?.length ?? 0) > this.#duplicatesOfStalls(alert),
      ),
      falselyResolved: where((_, alert) =>
        this.messagesOf(alert).some(
          ({ atMs, status }) => status === 'resolved' && atMs < (alert.endedAt ?? Infinity),
        ),
      ),
      outdated: where((letters) => letters.includes('rf')),
      notifiedThoughMuted: where((letters, { isMuted }) => isMuted && letters !== ''),
    };
  }

  /**
   * Two replicas of any cluster may both send a notification if one gets no CPU time for a few seconds, as happens on a
   * busy machine. This counts those that a replica has reported itself, and only if it has stalled just then.
   */
  #duplicatesOfStalls(alert: SentAlert): number {
    const isOfStall = ({ atMs, notificationId }: Seen, log: string): boolean =>
      log.includes(`notification=${notificationId.slice(0, 16)}`) &&
      [...log.matchAll(STALL)].some(([, time = '']) => Math.abs(Date.parse(time) - atMs) < 10_000);
    const duplicates = this.messagesOf(alert).filter(
      (seen) => seen.isDuplicate && this.#replicas().some(({ process }) => isOfStall(seen, process.log())),
    );
    return new Set(duplicates.map(({ notificationId }) => notificationId)).size;
  }

  #storyOf(alert: SentAlert): string {
    const ended = alert.endedAt === undefined ? '' : ` to ${timeOf(alert.endedAt)}`;
    const messages = this.messagesOf(alert).map(({ atMs, status }) => `${status} at ${timeOf(atMs)}`);
    return `${alert.name} from ${timeOf(alert.startedAt)}${ended}: ${messages.join(', ')}`;
  }

  async #readSink(): Promise<void> {
    const answer = await fetch(`${this.#sink.url}/notifications?after=${this.#messagesRead}`);
    for (const seen of (await answer.json()) as Seen[]) {
      // Several callers may read at once.
      if (seen.number <= this.#messagesRead) continue;
      this.#messagesRead = seen.number;
      for (const name of [...seen.firing, ...seen.resolved])
        this.#messages.set(name, [...(this.#messages.get(name) ?? []), seen]);
    }
  }

  async #send(tenant: string): Promise<void> {
    for (; !this.#isOver; await pace(TICK_MS)) {
      const now = Date.now();
      const due = this.#alerts.filter((alert) => alert.tenant === tenant && alert.dueAt <= now);
      if (due.length === 0) continue;
      for (const alert of due) alert.dueAt = now + REPEAT_MS;
      const body = due.map(({ endedAt, name, startedAt }) => ({
        labels: { alertname: name },
        startsAt: new Date(startedAt).toISOString(),
        endsAt: new Date(endedAt ?? now + VALID_MS).toISOString(),
      }));
      const replica = this.#replicaOf(tenant);
      try {
        await callAs(tenant, replica.url, 'alerts', body);
        for (const alert of due) alert.acceptedAt = now;
      } catch (error) {
        this.#failures.push(`${timeOf(now)} ${tenant} to ${replica.name}: ${String(error).trim()}`);
        await this.#reconnect(tenant);
      }
    }
  }

  #replicaOf(tenant: string): Replica {
    const replicas = this.#replicas();
    return replicaAt(replicas, (this.#connections.get(tenant) ?? 0) % replicas.length);
  }

  async #reconnect(tenant: string): Promise<void> {
    for (let left = this.#replicas().length; left > 0; left--) {
      this.#connections.set(tenant, (this.#connections.get(tenant) ?? 0) + 1);
      const asked = fetch(`${this.#replicaOf(tenant).url}/-/ready`, { signal: AbortSignal.timeout(1_000) });
      if ((await asked.catch(() => undefined))?.ok === true) return;
    }
  }
}

const timeOf = (ms: number): string => new Date(ms).toISOString().slice(11, 23);
