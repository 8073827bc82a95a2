/**
 * @module scheduler-service/alertmanagers/alertmanager-discovery
 *
 * Finds the alertmanagers: Tocsin's by the addresses in a flag, others by a configuration file. Names and
 * files are looked up regularly. If a lookup fails, its last result stays in use, because a DNS outage must
 * not stop alerts.
 */
import { AppError, orAppError, messageOf } from '@tocsin/kernel';
import type { Cancel, Logger, RpcLink, Timers } from '@tocsin/kernel';
import type { LabelSet, RelabelRule } from '@tocsin/model';
import { Field, DocumentErrors } from '@tocsin/settings';
import type { ReadDocument, VariableLookup } from '@tocsin/settings';
import { noAlertingConfig, readAlertingConfig, readTargetGroup } from './alerting-config.ts';
import type { AlertingConfig, AlertmanagersConfig, DnsDiscovery, TargetGroup } from './alerting-config.ts';
import { grpcAlertmanager } from './alertmanager-link.ts';
import type { AlertmanagerDirectory, AlertmanagerLink } from './alertmanager-link.ts';
import { alertmanagerUrls } from './alertmanager-urls.ts';
import { HttpAlertmanager } from './http-alertmanager.ts';
import type { PostAlerts } from './http-alertmanager.ts';

export interface DiscoveryParts {
  /** Addresses of Tocsin alertmanagers: `host:port`, or `dns:///name:port` for all addresses of a name. */
  readonly addresses: readonly string[];
  /** Reads the configuration of other alertmanagers. Returns undefined if there is none. */
  readonly readConfiguration: () => Promise<ConfigurationText | undefined>;
  /** Returns the addresses of a name, with IPv6 in brackets. Rejects if the lookup fails or finds none. */
  readonly lookup: (name: string, type: 'A' | 'AAAA' | 'any') => Promise<readonly string[]>;
  /** Like `lookup`, but for SRV records. */
  readonly lookupServices: (
    name: string,
  ) => Promise<readonly { readonly host: string; readonly port: number }[]>;
  /** Reads files by path or glob. Rejects with AppError. */
  readonly readFiles: (glob: string) => Promise<readonly ConfigurationText[]>;
  readonly dial: (target: string) => RpcLink;
  /** Throws AppError `invalid` for an invalid URL or `http_config`. */
  readonly openPoster: (url: string, httpConfigJson: string) => PostAlerts;
  readonly readDocument: ReadDocument;
  readonly env: VariableLookup['env'];
  /** Returns one line for each setting of the file that the flags of the scheduler contradict. Never rejects. */
  readonly differences: (evaluation: AlertingConfig['evaluation']) => Promise<readonly string[]>;
  readonly timers: Timers;
  readonly logger: Logger;
}

export interface ConfigurationText {
  readonly file: string;
  readonly text: string;
}

const REFRESH_MS = 15_000;
const REFRESH_MS_MIN = 1_000;
const DNS = /^dns:\/\/\/(.+):(\d+)$/;

/** Rejects with AppError if the configuration is invalid. */
export async function discoverAlertmanagers(parts: DiscoveryParts): Promise<AlertmanagerDiscovery> {
  const discovery = new AlertmanagerDiscovery(parts);
  (await discovery.reload())();
  return discovery;
}

interface Lookup {
  /** Shown in logs. */
  readonly what: string;
  readonly find: () => Promise<readonly TargetGroup[]>;
}

export class AlertmanagerDiscovery implements AlertmanagerDirectory {
  readonly #parts: DiscoveryParts;
  readonly #listeners = new Set<() => void>();
  #config: AlertingConfig = noAlertingConfig;
  /** The last successful result of each lookup. */
  #found: ReadonlyMap<string, readonly TargetGroup[]> = new Map();
  readonly #dialled = new Map<string, { readonly link: AlertmanagerLink; readonly close: () => void }>();
  /** The key contains the URL and all settings. */
  #posters = new Map<string, AlertmanagerLink>();
  #links: readonly AlertmanagerLink[] = [];
  #dropped: readonly string[] = [];
  #cancel: Cancel = () => undefined;
  #isClosed = false;

  constructor(parts: DiscoveryParts) {
    this.#parts = parts;
  }

  links(): readonly AlertmanagerLink[] {
    return this.#links;
  }

  dropped(): readonly string[] {
    return this.#dropped;
  }

  alertRelabelRules(): readonly RelabelRule[] {
    return this.#config.alertRelabelRules;
  }

  externalLabels(): LabelSet {
    return this.#config.externalLabels;
  }

  onChange(changed: () => void): Cancel {
    this.#listeners.add(changed);
    return () => void this.#listeners.delete(changed);
  }

  async reload(): Promise<() => void> {
    const config = await this.#read();
    const found = await this.#lookUp(config);
    return () => {
      this.#config = config;
      this.#applyTargets(found);
      this.#scheduleRefresh();
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
    for (const { close } of this.#dialled.values()) close();
  }

  async #read(): Promise<AlertingConfig> {
    const read = await this.#parts.readConfiguration();
    if (read === undefined) return noAlertingConfig;
    const { file, text } = read;
    const { differences, env, logger, openPoster, readDocument } = this.#parts;
    const config = inFile(file, () => readAlertingConfig(readDocument(text), folderOf(file), env));
    // Also validates the HTTP settings now instead of when the first alert is sent.
    for (const { httpConfig } of config.alertmanagers)
      inFile(file, () => openPoster('http://check', httpConfig));
    for (const at of [...config.warnings, ...(await differences(config.evaluation))])
      logger.warn('A setting in the configuration of Prometheus has no effect here; check it', { file, at });
    return config;
  }

  #scheduleRefresh(): void {
    this.#cancel();
    const waits = this.#config.alertmanagers.flatMap(({ dns, files }) =>
      [...dns, ...files].map(({ refreshMs }) => refreshMs || REFRESH_MS),
    );
    const waitMs = Math.max(REFRESH_MS_MIN, Math.min(REFRESH_MS, ...waits));
    if (this.#isClosed || this.#lookups(this.#config).length === 0) return;
    this.#cancel = this.#parts.timers.after(waitMs, () => void this.#refresh());
  }

  async #refresh(): Promise<void> {
    const config = this.#config;
    const found = await this.#lookUp(config);
    // A reload in the meantime has done its own lookup.
    if (config !== this.#config || this.#isClosed) return;
    this.#applyTargets(found);
    this.#scheduleRefresh();
  }

  /** Never rejects. */
  async #lookUp(config: AlertingConfig): Promise<ReadonlyMap<string, readonly TargetGroup[]>> {
    const found = this.#lookups(config).map(async ({ find, what }) => {
      try {
        return [what, await find()] as const;
      } catch (cause) {
        this.#parts.logger.warn('Cannot look up alertmanagers; continuing with those found before', {
          from: what,
          err: messageOf(cause),
        });
        return [what, this.#found.get(what) ?? []] as const;
      }
    });
    return new Map(await Promise.all(found));
  }

  #lookups({ alertmanagers }: AlertingConfig): readonly Lookup[] {
    return [
      ...this.#parts.addresses.filter((address) => DNS.test(address)).map((name) => this.#ownLookup(name)),
      ...alertmanagers.flatMap((each) => this.#lookupsOf(each)),
    ];
  }

  #ownLookup(address: string): Lookup {
    const [, host = '', port = ''] = DNS.exec(address) ?? [];
    return {
      what: address,
      find: async () => [groupOf((await this.#parts.lookup(host, 'any')).map((found) => `${found}:${port}`))],
    };
  }

  #lookupsOf({ dns, files }: AlertmanagersConfig): readonly Lookup[] {
    return [
      ...dns.map((each) => ({ what: dnsText(each), find: () => this.#findByDns(each) })),
      ...files.map(({ glob }) => ({ what: glob, find: () => this.#findInFiles(glob) })),
    ];
  }

  async #findByDns({ name, port, type }: DnsDiscovery): Promise<readonly TargetGroup[]> {
    if (type !== 'SRV') {
      const found = await this.#parts.lookup(name, type);
      return [
        groupOf(
          found.map((address) => `${address}:${port}`),
          [['__meta_dns_name', name]],
        ),
      ];
    }
    const services = await this.#parts.lookupServices(name);
    return services.map(({ host, port: at }) =>
      groupOf(
        [`${host.replace(/\.$/, '')}:${at}`],
        [
          ['__meta_dns_name', name],
          ['__meta_dns_srv_record_target', host],
          ['__meta_dns_srv_record_port', String(at)],
        ],
      ),
    );
  }

  async #findInFiles(glob: string): Promise<readonly TargetGroup[]> {
    const files = await this.#parts.readFiles(glob);
    return files.flatMap(({ file, text }) =>
      inFile(file, () => {
        const errors = new DocumentErrors();
        const items = Field.root(this.#parts.readDocument(text), errors).items() ?? [];
        const groups = items.flatMap((item) => readTargetGroup(item) ?? []);
        errors.throwIfAny();
        return groups.map(({ labels, targets }) => groupOf(targets, [...labels, ['__meta_filepath', file]]));
      }),
    );
  }

  #applyTargets(found: ReadonlyMap<string, readonly TargetGroup[]>): void {
    this.#found = found;
    const targetsOf = (lookup: Lookup): readonly TargetGroup[] => found.get(lookup.what) ?? [];
    const own = this.#parts.addresses.flatMap((address) =>
      DNS.test(address) ? targetsOf(this.#ownLookup(address)).flatMap(({ targets }) => targets) : address,
    );
    const posters = new Map<string, AlertmanagerLink>();
    const dropped: string[] = [];
    for (const config of this.#config.alertmanagers) {
      const groups = [...config.staticGroups, ...this.#lookupsOf(config).flatMap(targetsOf)];
      const urls = alertmanagerUrls(groups, config);
      dropped.push(...urls.dropped);
      for (const url of urls.active) {
        const key = JSON.stringify([url, config.timeoutMs, config.httpConfig, config.alertRelabelRules]);
        const link = this.#posters.get(key) ?? this.#openPoster(url, config);
        if (link !== undefined) posters.set(key, link);
      }
    }
    this.#posters = posters;
    this.#dropped = dropped;
    const links = [...this.#dial(new Set(own)), ...posters.values()];
    const isSame = links.length === this.#links.length && links.every((link, at) => link === this.#links[at]);
    this.#links = links;
    if (!isSame) for (const listener of this.#listeners) listener();
  }

  #dial(targets: ReadonlySet<string>): readonly AlertmanagerLink[] {
    for (const [target, { close }] of this.#dialled) {
      if (targets.has(target)) continue;
      this.#dialled.delete(target);
      close();
    }
    return [...targets].map((target) => {
      const known = this.#dialled.get(target);
      if (known !== undefined) return known.link;
      const rpc = this.#parts.dial(target);
      const link = grpcAlertmanager(rpc);
      this.#dialled.set(target, { link, close: () => rpc.close() });
      return link;
    });
  }

  /** Returns undefined if discovery or relabelling produced an invalid URL. */
  #openPoster(
    url: string,
    { alertRelabelRules, httpConfig, timeoutMs }: AlertmanagersConfig,
  ): AlertmanagerLink | undefined {
    try {
      const post = this.#parts.openPoster(url, httpConfig);
      return new HttpAlertmanager({ url, timeoutMs, alertRelabelRules }, post);
    } catch (cause) {
      if (!(cause instanceof AppError)) throw cause;
      this.#parts.logger.warn('Invalid URL of an alertmanager; check its target and relabelling', {
        alertmanager: url,
        err: cause.message,
      });
      return undefined;
    }
  }
}

const groupOf = (
  targets: readonly string[],
  labels: readonly (readonly [name: string, value: string])[] = [],
): TargetGroup => ({ targets, labels: new Map(labels) });

const dnsText = ({ name, port, type }: DnsDiscovery): string =>
  type === 'SRV' ? `${type} ${name}` : `${type} ${name}:${port}`;

function folderOf(file: string): string {
  const at = file.lastIndexOf('/');
  return at === 0 ? '/' : file.slice(0, Math.max(0, at));
}

/** Prepends the name of the file to errors. */
function inFile<T>(file: string, read: () => T): T {
  const result = orAppError(read);
  if (result instanceof AppError) throw AppError.invalid(result.message.replaceAll(/^/gm, `${file}: `));
  return result;
}
