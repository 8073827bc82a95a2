/**
 * @module alertmanager-service/cluster-check
 *
 * Runs the checks of `tocsin doctor` regularly in a running replica, and reports findings in its log and as a
 * metric. It also answers `GET /api/v2/tocsin/cluster`. It never delays anything else.
 */
import type { ReceiverConfig } from '@tocsin/alerting';
import {
  checkNames,
  findingsOf,
  type CheckName,
  type ClusterReport,
  type DatabaseReplica,
  type Examination,
  type Finding,
  type MemberReport,
} from '@tocsin/cluster';
import { AppError, type Cancel, delay, type MonoMs } from '@tocsin/kernel';
import { msOf, type Alert } from '@tocsin/model';
import { alertmanagerMetrics as metrics } from '../metrics.ts';
import type { AlertmanagerParts } from '../parts.ts';
import { unreadableFiles } from '../secret-files.ts';
import { AlertDigest } from './alert-digest.ts';
import type { MissingMembers } from './missing-members.ts';
import { PropagationHistory } from './propagation-history.ts';
import { SeenSchedulers } from './seen-schedulers.ts';
import { SignsOfLife } from './signs-of-life.ts';

interface ClusterCheckDeps {
  readonly parts: AlertmanagerParts;
  /** The alerts of all tenants. */
  readonly alerts: () => Iterable<Alert>;
  /** Silences of all tenants that have no effect, one line each. */
  readonly unappliedSilences: () => readonly string[];
  /** The receivers of all tenants. */
  readonly receivers: () => readonly ReceiverConfig[];
  readonly configurationHash: () => number;
  readonly missingMembers: MissingMembers;
  readonly receiversReplicas: () => Connections['receivers'];
}

/** What a replica knows about the processes that it talks to. */
export interface Connections {
  readonly propagation: PropagationHistory['minutes'];
  readonly schedulers: ReturnType<SeenSchedulers['list']>;
  readonly receivers: readonly { readonly address: string; readonly isUnreachable: boolean }[];
}

const FIRST_CHECK_MS = 5_000;
const INTERVAL_MS = 15_000;
/** A recent examination is used again, because requests are cheap but examinations are not. */
const FRESH_MS = 5_000;
/** After this many alerts, other work gets a turn. */
const ALERTS_AT_ONCE = 10_000;
/**
 * Counting a million alerts or reading thousands of files takes a while, so it is not part of every check.
 */
const COUNT_INTERVAL_MS = 60_000;

interface Dated<T> {
  readonly at: MonoMs;
  readonly value: T;
}

export class ClusterCheck {
  readonly #deps: ClusterCheckDeps;
  readonly #signs: SignsOfLife | undefined;
  readonly #propagation = new PropagationHistory();
  readonly #schedulers = new SeenSchedulers();
  #cancel: Cancel = () => undefined;
  #examined: Dated<Examination> | undefined;
  #counted: Dated<ClusterReport['alerts']> | undefined;
  #unreadable: Dated<readonly string[]> | undefined;
  #database: readonly DatabaseReplica[] | undefined;
  /** The findings of the last check. One is reported only if two checks in a row have it. */
  #last: ReadonlyMap<CheckName, Finding> = new Map();
  #reported: ReadonlySet<CheckName> = new Set();

  constructor(deps: ClusterCheckDeps) {
    this.#deps = deps;
    const { cluster, store, settings, isStoreShared } = deps.parts;
    this.#signs = isStoreShared === true ? new SignsOfLife(store, settings.replica, cluster) : undefined;
  }

  /** To be called before the cluster starts, so that it waits for the replicas that use the same database. */
  findDatabasePeers(): Promise<void> {
    return this.#withSigns((signs) => signs.findPeers(this.#deps.parts.clock.wall()));
  }

  start(): Cancel {
    // Two replicas may start at the same time. In the second round, at least one reads the row of the other.
    void this.#exchangeSigns().then(() => this.#exchangeSigns());
    for (const check of checkNames) this.#deps.parts.meter.set(metrics.clusterFindings, 0, { check });
    this.announceStatus();
    this.#after(FIRST_CHECK_MS);
    return () => this.#cancel();
  }

  /** Sends the values that replicas compare with each other. Also called after each reload. */
  announceStatus(): void {
    const { count = 0, hash = '' } = this.#counted?.value ?? {};
    const configurationHash = this.#deps.configurationHash().toString(16);
    this.#deps.parts.cluster.announceStatus({ configurationHash, alerts: count, alertsHash: hash });
  }

  /** `isFresh` examines the peers again, which takes some seconds if one of them is unreachable. */
  async report(isFresh: boolean): Promise<ClusterReport & { readonly findings: readonly Finding[] }> {
    const maxAgeMs = isFresh ? 0 : COUNT_INTERVAL_MS;
    await Promise.all([this.#count(maxAgeMs), this.#readFiles(maxAgeMs), isFresh && this.#examine()]);
    const report = this.#report();
    return { ...report, findings: findingsOf({ replicas: [report], unanswered: [] }) };
  }

  connections(): Connections {
    const { clock, cluster } = this.#deps.parts;
    this.#propagation.sample(cluster.facts(), clock.wall());
    return {
      propagation: this.#propagation.minutes,
      schedulers: this.#schedulers.list(clock.wall()),
      receivers: this.#deps.receiversReplicas(),
    };
  }

  onAlertsFrom(scheduler: string): void {
    this.#schedulers.add(scheduler, this.#deps.parts.clock.wall());
  }

  /** Rejects with AppError `not-found` unless the member is missing. */
  dismiss(name: string): Promise<void> {
    return this.#deps.missingMembers.dismiss(name);
  }

  #after(delayMs: number): void {
    this.#cancel = this.#deps.parts.timers.after(delayMs, () => {
      this.#after(INTERVAL_MS);
      void this.#check();
    });
  }

  async #check(): Promise<void> {
    const { missingMembers, parts } = this.#deps;
    missingMembers.collectGarbage();
    this.#propagation.sample(parts.cluster.facts(), parts.clock.wall());
    await Promise.all([
      this.#examine(),
      this.#exchangeSigns(),
      this.#count(COUNT_INTERVAL_MS),
      this.#readFiles(COUNT_INTERVAL_MS),
    ]);
    this.announceStatus();
    const findings = findingsOf({ replicas: [this.#report()], unanswered: [] });
    this.#logFindings(new Map(findings.map((finding) => [finding.check, finding])));
  }

  // ---- what is seen ---------------------------------------------------------------------------------

  async #examine(): Promise<void> {
    const { cluster, clock } = this.#deps.parts;
    if (this.#examined !== undefined && clock.mono() - this.#examined.at < FRESH_MS) return;
    const value = await cluster.examine?.();
    if (value !== undefined) this.#examined = { at: clock.mono(), value };
  }

  #exchangeSigns(): Promise<void> {
    return this.#withSigns(async (signs) => {
      this.#database = await signs.exchange(this.#name, this.#deps.parts.clock.wall());
    });
  }

  async #withSigns(use: (signs: SignsOfLife) => Promise<void>): Promise<void> {
    const { logger } = this.#deps.parts;
    try {
      if (this.#signs !== undefined) await use(this.#signs);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      logger.debug('Cannot exchange signs of life with the database', { err: thrown.message });
    }
  }

  /** Does nothing if the last count is younger than `maxAgeMs`. */
  async #count(maxAgeMs: number): Promise<void> {
    const { clock, timers } = this.#deps.parts;
    const at = clock.mono();
    if (this.#counted !== undefined && at - this.#counted.at < maxAgeMs) return;
    const digest = new AlertDigest(clock.wall());
    let added = 0;
    for (const { labels, startsAt, endsAt } of this.#deps.alerts()) {
      digest.add({ fingerprint: labels.fingerprint, startsAtMs: msOf(startsAt), endsAtMs: msOf(endsAt) });
      if (++added % ALERTS_AT_ONCE === 0) await delay(timers, 0);
    }
    this.#counted = { at, value: digest.value };
  }

  /** Does nothing if the files were read less than `maxAgeMs` ago. */
  async #readFiles(maxAgeMs: number): Promise<void> {
    const { clock, readSecret } = this.#deps.parts;
    const at = clock.mono();
    if (this.#unreadable !== undefined && at - this.#unreadable.at < maxAgeMs) return;
    this.#unreadable = { at, value: await unreadableFiles(this.#deps.receivers(), readSecret) };
  }

  // ---- reporting ------------------------------------------------------------------------------------

  get #name(): string {
    const { cluster, settings } = this.#deps.parts;
    return cluster.name === '' ? settings.replica : cluster.name;
  }

  #report(): ClusterReport {
    const { parts, configurationHash } = this.#deps;
    const { cluster, clock, serviceLinks, settings, store } = parts;
    const { version, revision } = settings.version;
    const view = cluster.view();
    const unappliedSilences = this.#deps.unappliedSilences();
    const missingMembers = this.#deps.missingMembers.list();
    return {
      ...view,
      members: this.#members(view.members),
      ...(missingMembers.length > 0 && { missingMembers }),
      name: this.#name,
      now: clock.wall(),
      // Builds of the same version can differ.
      version: revision === '' ? version : `${version} (${revision})`,
      configurationHash: configurationHash().toString(16),
      alerts: this.#counted?.value ?? { count: 0, hash: '' },
      ...(this.#examined && { examination: this.#examined.value }),
      ...(this.#database && { database: this.#database }),
      ...(unappliedSilences.length > 0 && { unappliedSilences }),
      ...(this.#unreadable && { unreadableFiles: this.#unreadable.value }),
      ...(store.unreachable !== undefined && { databaseTrouble: store.unreachable }),
      ...(serviceLinks && {
        serviceLinks: { isInsecure: serviceLinks.isInsecure, problems: serviceLinks.problems },
      }),
    };
  }

  #members(members: ClusterReport['members']): readonly MemberReport[] {
    const { cluster, settings } = this.#deps.parts;
    const known = new Map(cluster.facts().map((facts) => [facts.name, facts]));
    return members.map((member, position) => {
      const { status, ...measured } = known.get(member.name) ?? {};
      return {
        ...measured,
        ...(status && { configurationHash: status.configurationHash, alerts: status.alerts }),
        ...member,
        waitMs: position * settings.peerTimeoutMs,
      };
    });
  }

  #logFindings(found: ReadonlyMap<CheckName, Finding>): void {
    const { logger, meter } = this.#deps.parts;
    const reported = new Set<CheckName>();
    for (const check of checkNames) {
      const finding = this.#last.has(check) ? found.get(check) : undefined;
      meter.set(metrics.clusterFindings, finding?.seen.length ?? 0, { check });
      if (finding === undefined) continue;
      reported.add(check);
      if (this.#reported.has(check)) continue;
      const { severity, seen, fix } = finding;
      const level = severity === 'notice' ? 'info' : 'warn';
      logger[level]('Cluster check found a problem', { check, seen: seen.join('; '), fix });
    }
    for (const check of this.#reported)
      if (!reported.has(check)) logger.info('Cluster check passes again', { check });
    this.#last = found;
    this.#reported = reported;
  }
}
