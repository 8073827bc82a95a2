/** Counts what arrives at a webhook. Each alert of the benchmark fires once and ends at most once. */
import type { Stage } from '../../e2e/support/processes.ts';
import { serve, textOf } from '../rules/world.ts';

export interface Labels {
  readonly alertname: string;
  readonly instance: string;
}

interface NotifiedAlert {
  readonly status: 'firing' | 'resolved';
  readonly labels: Labels;
}

/** Says whether an alert really fires at a time, in milliseconds since 1970. */
type IsFiring = (labels: Labels, atMs: number) => boolean;

const keyOf = ({ status, labels }: NotifiedAlert): string =>
  `${status} ${labels.alertname} ${labels.instance}`;

export class Tally {
  /** Notifications in which people already knew the status of every alert. */
  duplicates = 0;
  /** Alerts that were called resolved while they fired. */
  falseResolved = 0;
  lastArrivalMs = 0;
  readonly #firstArrivals = new Map<string, number>();
  readonly #isFiring: IsFiring;

  constructor(isFiring: IsFiring = () => true) {
    this.#isFiring = isFiring;
  }

  /** Starts the webhook, and returns its URL. */
  async listen(stage: Stage): Promise<string> {
    const address = await serve(stage, (request, response) => {
      textOf(request)
        .then((text) => {
          this.add((JSON.parse(text) as { alerts: NotifiedAlert[] }).alerts, Date.now());
          response.end();
        })
        // A notification that is broken off or invalid has not arrived.
        .catch(() => response.destroy());
    });
    return `http://${address}`;
  }

  add(alerts: readonly NotifiedAlert[], atMs: number): void {
    const news = alerts.filter((alert) => !this.#firstArrivals.has(keyOf(alert)));
    if (news.length === 0) this.duplicates++;
    for (const alert of news) {
      this.#firstArrivals.set(keyOf(alert), atMs);
      if (alert.status === 'resolved' && this.#isFiring(alert.labels, atMs)) this.falseResolved++;
    }
    this.lastArrivalMs = atMs;
  }

  /** Returns when the last of these alerts was first notified as firing, or `Infinity` if one of them is missing. */
  notifiedAtMs(alerts: readonly Labels[]): number {
    const arrivals = alerts.map((labels) => this.#firstArrivals.get(keyOf({ status: 'firing', labels })));
    return arrivals.reduce<number>((last, atMs) => Math.max(last, atMs ?? Infinity), 0);
  }

  /** Counts the groups in which an alert was never notified as firing. */
  missing(groups: readonly (readonly Labels[])[]): number {
    return groups.filter((alerts) => this.notifiedAtMs(alerts) === Infinity).length;
  }
}
