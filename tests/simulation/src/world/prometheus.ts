/**
 * @module simulation/world/prometheus
 *
 * A Prometheus server as alertmanagers see it. It sends each change at once, and repeats each alert every one or two
 * minutes. A firing alert is valid for 4 minutes. Requests to a paused replica wait, as they do in a socket. The server
 * remembers what it has sent, for the checks.
 */
import { VALID_MS } from '../guarantee/expectations.ts';
import { contains } from '../guarantee/spans.ts';
import type { Report, Span } from '../guarantee/story.ts';
import type { Process } from './process.ts';
import type { Surroundings } from './surroundings.ts';

/**
 * With `load-balancer`, each request reaches a random replica. With `discovery`, it reaches all replicas, but
 * one that has restarted is only found after `DISCOVERED_AFTER_MS`.
 */
export type Targets = 'all' | 'load-balancer' | 'discovery';

/** Longer than the life of an alert that is not sent again. */
export const DISCOVERED_AFTER_MS: number = VALID_MS + 20_000;
const RESOLVED_REPEATED_FOR_MS = 15 * 60_000;

type Labels = Readonly<Record<string, string>>;

export interface Series {
  readonly labels: Labels;
  /** These are sorted and do not overlap. */
  readonly episodes: readonly Span[];
  /** The server never states an end, as if the rule had been deleted. */
  readonly timesOut?: boolean | undefined;
}

export interface Sending {
  readonly series: readonly Series[];
  readonly targets: Targets;
  /** A second server monitors the same machines, and notices each change a few seconds later. */
  readonly hasTwin?: boolean;
  /** In these spans, the server sends nothing. */
  readonly outages?: readonly Span[];
  /** In these spans, it cannot reach the `nodes`. */
  readonly cuts?: readonly (Span & { readonly nodes: readonly string[] })[];
}

interface Target extends Pick<Process, 'name' | 'state' | 'incarnation'> {
  whenRunning(read: () => void): void;
  post(path: string, body: unknown): Promise<unknown>;
}

interface Universe extends Surroundings {
  readonly alertmanagers: readonly Target[];
}

export class Prometheus {
  twinLagMs = 0;
  readonly #universe: Universe;
  readonly #reports = new Map<string, (Report & { readonly isTwin: boolean })[]>();
  readonly #startedAt = new Map<string, number>();

  constructor(universe: Universe) {
    this.#universe = universe;
  }

  /** Returns the requests about an alert, oldest first. */
  reportsOf(labels: Labels): readonly (Report & { readonly isTwin: boolean })[] {
    return this.#reports.get(JSON.stringify(labels)) ?? [];
  }

  start(sending: Sending): void {
    const random = this.#universe.world.random.fork('prometheus');
    const repeatMs = random.below(2) === 0 ? VALID_MS / 4 : VALID_MS / 2;
    if (sending.hasTwin === true) this.twinLagMs = 1 + random.below(10_000);
    const choose = (count: number): number => random.below(count);
    for (const series of sending.series) {
      const reports: (Report & { isTwin: boolean })[] = [];
      this.#reports.set(JSON.stringify(series.labels), reports);
      // The twin would keep an alert valid that the first server no longer sends.
      for (const lagMs of this.twinLagMs > 0 && series.timesOut !== true ? [0, this.twinLagMs] : [0])
        this.#schedule(series, lagMs, repeatMs, (alert, isFiring) => {
          const { now } = this.#universe.world;
          if (sending.outages?.some((each) => contains(each, now)) === true) return;
          const up = this.#reachable(sending);
          const to =
            sending.targets === 'load-balancer' && up.length > 0 ? up.splice(choose(up.length), 1) : up;
          const names = to.map(({ name }) => name);
          reports.push({ at: now, isFiring, to: names, isTwin: lagMs > 0 });
          const what = `${series.labels['alertname']}/${series.labels['instance']}`;
          this.#universe.trace.add(
            '',
            `Prometheus sends ${what} ${isFiring ? 'firing' : 'resolved'} to ${names.join(' ')}`,
          );
          for (const replica of to) replica.whenRunning(() => void replica.post('/api/v2/alerts', [alert]));
        });
    }
  }

  #schedule(
    { episodes, labels, timesOut }: Series,
    lagMs: number,
    repeatMs: number,
    send: (alert: object, isFiring: boolean) => void,
  ): void {
    const { world } = this.#universe;
    const time = (at: number): Date => new Date(world.clock.wall() - world.now + at);
    const repeat = (from: number, until: number, run: () => void): void => {
      if (from >= until) return;
      world.at(from + lagMs, () => {
        run();
        repeat(from + repeatMs, until, run);
      });
    };
    const generatorURL = `http://prometheus-${lagMs > 0 ? 1 : 0}:9090/graph`;
    for (const [index, { from, until }] of episodes.entries()) {
      const alert = (endsAt: number): object => ({
        labels,
        generatorURL,
        startsAt: time(from + lagMs),
        endsAt: time(endsAt),
      });
      repeat(from, until, () => send(alert(world.now + VALID_MS), true));
      const forgottenAt = Math.min(until + RESOLVED_REPEATED_FOR_MS, episodes[index + 1]?.from ?? Infinity);
      if (timesOut !== true) repeat(until, forgottenAt, () => send(alert(until + lagMs), false));
    }
  }

  #reachable({ cuts = [], targets }: Sending): Target[] {
    const { alertmanagers, world } = this.#universe;
    const cutOff = cuts.filter((each) => contains(each, world.now)).flatMap(({ nodes }) => nodes);
    return alertmanagers.filter(({ incarnation, name, state }) => {
      if (state !== 'up' || cutOff.includes(name)) return false;
      const key = `${name} ${incarnation}`;
      const startedAt = this.#startedAt.get(key) ?? world.now;
      this.#startedAt.set(key, startedAt);
      return targets !== 'discovery' || incarnation === 1 || world.now - startedAt >= DISCOVERED_AFTER_MS;
    });
  }
}
