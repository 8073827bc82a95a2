/**
 * @module scheduler-service/delivery
 *
 * Sends every alert to every alertmanager of the tenant's cell. The list of alertmanagers may change at any time. A new
 * one gets all current alerts at once instead of waiting for the next resend. When the tenant changes its cell, the new
 * one also gets the resolved alerts that still waited for the old one.
 */
import type { Cancel, Timers } from '@tocsin/kernel';
import type { Fingerprint } from '@tocsin/model';
import { AlertmanagerSender } from './alertmanager-sender.ts';
import type { AlertmanagerState, SenderDeps } from './alertmanager-sender.ts';
import { chosenLinks } from './alertmanagers/alertmanager-link.ts';
import type { AlertmanagerDirectory, AlertmanagerLink } from './alertmanagers/alertmanager-link.ts';
import type { ShownAlertmanagers } from './alertmanagers/alertmanagers-json.ts';
import { notifierMetrics } from './metrics.ts';
import { relabelAlerts } from './outgoing-alert.ts';
import type { OutgoingAlert } from './outgoing-alert.ts';

const REPORT_INTERVAL_MS = 5_000;

export class Delivery {
  readonly #directory: AlertmanagerDirectory;
  readonly #currentAlerts: () => readonly OutgoingAlert[];
  readonly #deps: SenderDeps;
  readonly #senders = new Map<string, AlertmanagerSender>();
  readonly #delayed = new Map<Fingerprint, OutgoingAlert>();
  readonly #cancel: Cancel;
  /** The alertmanagers of all cells at the last change. */
  #known: ReadonlySet<string> = new Set();
  #cell: string | undefined;
  #cancelReport: Cancel = () => undefined;

  constructor(
    directory: AlertmanagerDirectory,
    currentAlerts: () => readonly OutgoingAlert[],
    deps: SenderDeps,
  ) {
    this.#directory = directory;
    this.#currentAlerts = () => this.#relabelled(currentAlerts());
    this.#deps = deps;
    const { meter } = deps;
    meter.declare({ ...notifierMetrics });
    meter.set(notifierMetrics.queueCapacity, deps.settings.queueCapacity, {});
    meter.onCollect(() => {
      meter.set(notifierMetrics.discovered, this.#senders.size, {});
      for (const { queueLength, target } of this.#senders.values()) {
        meter.set(notifierMetrics.queueLength, queueLength, { alertmanager: target });
      }
    });
    this.#sync();
    this.#cancel = directory.onChange(() => this.#sync());
  }

  get alertmanagers(): ShownAlertmanagers {
    const { alertmanagersChoice: choice, tenant } = this.#deps.settings;
    const links = this.#ofAllCells;
    return {
      active: this.#directory.cells?.linksOf(tenant, links) ?? links,
      dropped: this.#directory.dropped(),
      choice,
    };
  }

  get #ofAllCells(): readonly AlertmanagerLink[] {
    return chosenLinks(this.#directory.links(), this.#deps.settings.alertmanagersChoice);
  }

  /** From now on until the stop, alertmanagers are informed while evaluations are behind. */
  reportEvaluations(areBehind: () => boolean, timers: Timers = this.#deps.timers): void {
    this.#cancelReport = timers.after(REPORT_INTERVAL_MS, () => {
      this.reportEvaluations(areBehind, timers);
      const isBehind = areBehind();
      for (const sender of this.#senders.values()) sender.reportEvaluations(isBehind);
    });
  }

  /** Whether alerts wait that no alertmanager accepts. */
  get isCutOff(): boolean {
    const senders = [...this.#senders.values()];
    return senders.length > 0 && senders.every(({ stuckBy }) => stuckBy !== undefined);
  }

  /** Includes the alertmanagers of other cells, because other tenants need them, and this one if its cell fails. */
  probe(): Promise<readonly AlertmanagerState[]> {
    return Promise.all(
      this.#ofAllCells.map(async ({ target: address }) => {
        const error = this.#directory.cells?.errorOf(address);
        return this.#senders.get(address)?.probe() ?? { address, ...(error !== undefined && { error }) };
      }),
    );
  }

  /** Returns what the last attempts to send have shown. */
  lastStates(): readonly AlertmanagerState[] {
    return [...this.#senders].map(([address, { stuckBy: error }]) => ({
      address,
      ...(error !== undefined && { error }),
    }));
  }

  push(alerts: readonly OutgoingAlert[]): void {
    const relabelled = this.#relabelled(alerts);
    if (this.#delayed.size > 0) for (const { key } of relabelled) this.#delayed.delete(key);
    for (const sender of this.#senders.values()) sender.push(relabelled);
  }

  /**
   * Keeps alerts, which are already relabelled, until `release` sends them. A newer version that arrives
   * before replaces them.
   */
  hold(alerts: readonly OutgoingAlert[]): void {
    for (const alert of alerts) this.#delayed.set(alert.key, alert);
  }

  release(): void {
    const delayed = [...this.#delayed.values()];
    this.#delayed.clear();
    for (const sender of this.#senders.values()) sender.push(delayed);
  }

  /** Resolved alerts that at least one alertmanager has not acknowledged yet. */
  waitingResolves(): ReadonlyMap<Fingerprint, OutgoingAlert> {
    return new Map([...this.#delayed, ...this.#queuedResolves()]);
  }

  #queuedResolves(): ReadonlyMap<Fingerprint, OutgoingAlert> {
    const waiting = new Map<Fingerprint, OutgoingAlert>();
    for (const sender of this.#senders.values()) {
      for (const alert of sender.waiting()) if (alert.expiresAt === undefined) waiting.set(alert.key, alert);
    }
    return waiting;
  }

  async stop(budgetMs: number): Promise<void> {
    this.#cancel();
    this.#cancelReport();
    await Promise.all([...this.#senders.values()].map((sender) => sender.stop(budgetMs)));
  }

  #relabelled(alerts: readonly OutgoingAlert[]): readonly OutgoingAlert[] {
    return relabelAlerts(alerts, this.#directory.alertRelabelRules());
  }

  #sync(): void {
    const links = new Map(this.alertmanagers.active.map((link) => [link.target, link]));
    const all = new Set(this.#ofAllCells.map(({ target }) => target));
    const isCellAdded = [...links.keys()].some((each) => this.#known.has(each) && !this.#senders.has(each));
    this.#known = all;
    const cellBefore = this.#cell;
    this.#cell = this.#directory.cells?.cellOf(this.#deps.settings.tenant);
    // The rules may have forgotten these, and the cell that they wait for may never get them.
    const resolves = isCellAdded ? [...this.#queuedResolves().values()] : [];
    for (const [target, sender] of this.#senders) {
      if (links.has(target)) continue;
      this.#senders.delete(target);
      const isHandedOver = all.has(target);
      sender.close({ isHandedOver });
      this.#deps.meter.set(notifierMetrics.queueLength, 0, { alertmanager: target });
      if (!isHandedOver)
        this.#deps.logger.info('Removed an alertmanager; it gets no more alerts', { alertmanager: target });
    }
    for (const [target, link] of links) {
      const known = this.#senders.get(target);
      known?.replaceLink(link);
      // A cell that takes a tenant over may have refused its alerts for a whole lease, or passed them to the old cell.
      if (this.#cell !== cellBefore) known?.resyncNow();
      if (known !== undefined) continue;
      const sender = new AlertmanagerSender(link, this.#currentAlerts, this.#deps);
      this.#senders.set(target, sender);
      sender.push([...resolves, ...this.#currentAlerts()]);
      this.#deps.logger.info('Added an alertmanager; sending alerts to it', { alertmanager: target });
    }
  }
}
