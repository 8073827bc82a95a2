import { AppError, loopback } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { readJson, RecordedLog, settled, VirtualTime } from '../testing/world.ts';
import { discoverAlertmanagers } from './alertmanager-discovery.ts';
import type { AlertmanagerDiscovery, DiscoveryParts } from './alertmanager-discovery.ts';

/** DNS names, files and the configuration can be changed by the test. Lookups of unknown names fail. */
class Surroundings {
  readonly time: VirtualTime = new VirtualTime();
  readonly log: RecordedLog = new RecordedLog();
  readonly addresses: Map<string, readonly string[]> = new Map();
  readonly services: Map<string, readonly { readonly host: string; readonly port: number }[]> = new Map();
  readonly files: Map<string, unknown> = new Map();
  readonly closed: string[] = [];
  alerting: unknown;

  discover(...addresses: readonly string[]): Promise<AlertmanagerDiscovery> {
    const found = <T>(map: ReadonlyMap<string, T>, key: string): Promise<T> => {
      const value = map.get(key);
      return value === undefined
        ? Promise.reject(new AppError('unavailable', 'away'))
        : Promise.resolve(value);
    };
    const parts: DiscoveryParts = {
      addresses,
      readConfiguration: () =>
        Promise.resolve(
          this.alerting === undefined
            ? undefined
            : {
                file: 'etc/prometheus.yml',
                text: JSON.stringify({ scrape_configs: [], alerting: this.alerting }),
              },
        ),
      lookup: (name, type) => found(this.addresses, `${type} ${name}`),
      lookupServices: (name) => found(this.services, name),
      readFiles: async (glob) => [{ file: glob, text: JSON.stringify(await found(this.files, glob)) }],
      dial: (target) => ({ ...loopback([], target), close: () => void this.closed.push(target) }),
      openPoster: (url, httpConfigJson) => {
        if (url.includes('unusable') || httpConfigJson.includes('gopher'))
          throw AppError.invalid('invalid URL or settings');
        return () => Promise.resolve({ statusCode: 200 });
      },
      readDocument: readJson,
      env: () => undefined,
      differences: () => Promise.resolve([]),
      timers: this.time,
      logger: this.log,
    };
    return discoverAlertmanagers(parts);
  }
}
const targets = (discovery: AlertmanagerDiscovery): readonly string[] =>
  discovery.links().map(({ kind, target }) => `${kind} ${target}`);

describe('the discovery of alertmanagers', () => {
  it('finds Tocsin alertmanagers by address and DNS name, and keeps them during a DNS outage', async () => {
    const around = new Surroundings();
    around.addresses.set('any am', ['10.0.0.1', '[::1]']);
    const discovery = await around.discover('fixed:9095', 'dns:///am:9095');
    expect(targets(discovery)).toEqual([
      'internal fixed:9095',
      'internal 10.0.0.1:9095',
      'internal [::1]:9095',
    ]);
    const [first] = discovery.links();
    let changes = 0;
    discovery.onChange(() => changes++);
    around.addresses.delete('any am');
    await around.time.pass(60_000);
    expect([discovery.links().length, changes]).toEqual([3, 0]);
    around.addresses.set('any am', ['10.0.0.2']);
    await around.time.pass(15_000);
    expect(targets(discovery)).toEqual(['internal fixed:9095', 'internal 10.0.0.2:9095']);
    expect([discovery.links()[0] === first, changes]).toEqual([true, 1]);
    expect(around.closed).toEqual(['10.0.0.1:9095', '[::1]:9095']);
    discovery.close();
    expect(around.time.armed).toBe(0);
  });

  it('finds and relabels other alertmanagers like Prometheus', async () => {
    const around = new Surroundings();
    around.services.set('_am._tcp.x', [{ host: 'a.x.', port: 9093 }]);
    around.addresses.set('A b.x', ['10.1.1.1']);
    around.files.set('etc/am-*.yml', [{ targets: ['c:1', 'd:1'], labels: { team: 'infra' } }]);
    around.alerting = {
      alertmanagers: [
        {
          path_prefix: '/base/',
          static_configs: [{ targets: ['s:9093'] }],
          dns_sd_configs: [{ names: ['_am._tcp.x'] }, { names: ['b.x'], type: 'A', port: 9093 }],
          file_sd_configs: [{ files: ['am-*.yml'] }],
          relabel_configs: [
            { source_labels: ['__address__'], regex: 'd:.*', action: 'drop' },
            { source_labels: ['team'], regex: 'infra', target_label: '__scheme__', replacement: 'https' },
            {
              source_labels: ['__meta_dns_srv_record_target'],
              regex: 'a.*',
              target_label: '__alerts_path__',
              replacement: '/x',
            },
          ],
        },
      ],
    };
    const discovery = await around.discover();
    expect(targets(discovery)).toEqual([
      'external http://s:9093/base/api/v2/alerts',
      'external http://a.x:9093/x',
      'external http://10.1.1.1:9093/base/api/v2/alerts',
      'external https://c:1/base/api/v2/alerts',
    ]);
    expect(discovery.dropped()).toEqual(['http://d:1/base/api/v2/alerts']);
    around.files.set('etc/am-*.yml', [{ targets: ['no/host'] }]);
    await around.time.pass(15_000);
    expect(discovery.links()).toHaveLength(4);
    expect(around.log.lines.at(-1)?.facts).toMatchObject({
      from: 'etc/am-*.yml',
      err: 'etc/am-*.yml: line 1, column 1: [0].targets[0]: expected host:port, found "no/host"',
    });
  });

  it('applies a reload at once, keeps unchanged links, and ignores an invalid file', async () => {
    const around = new Surroundings();
    const amOf = (target: string, more: object = {}): object => ({
      static_configs: [{ targets: [target] }],
      ...more,
    });
    around.alerting = { alertmanagers: [amOf('a:1'), amOf('b:1')] };
    const discovery = await around.discover();
    const [a, b] = discovery.links();
    around.alerting = {
      alert_relabel_configs: [{ action: 'labeldrop', regex: 'replica' }],
      alertmanagers: [
        amOf('a:1'),
        amOf('b:1', { basic_auth: { username: 'u', password: 'p' } }),
        amOf('unusable:1'),
      ],
    };
    const apply = await discovery.reload();
    expect(discovery.links()).toEqual([a, b]);
    apply();
    expect(discovery.alertRelabelRules()).toHaveLength(1);
    expect(discovery.links().map((link) => [link.target, link === a || link === b])).toEqual([
      ['http://a:1/api/v2/alerts', true],
      ['http://b:1/api/v2/alerts', false],
    ]);
    around.alerting = {
      alertmanagers: [
        amOf('a b', { scheme: 'ftp', timeout: 'soon', api_version: 'v1', kubernetes_sd_configs: [] }),
        amOf('a:1', {
          basic_auth: { username: 'u' },
          authorization: { credentials: 'x' },
          dns_sd_configs: [{ type: 'A' }],
          file_sd_configs: [{ files: ['x.txt'] }],
        }),
      ],
    };
    const message = await discovery.reload().then(
      () => '',
      (cause: unknown) => (cause as AppError).message,
    );
    for (const error of [
      'alertmanagers[0]: unknown field "kubernetes_sd_configs"',
      'alertmanagers[0].static_configs[0].targets[0]: expected host:port, found "a b"',
      'alertmanagers[0].scheme: expected one of http, https, found "ftp"',
      'alertmanagers[0].timeout: ',
      'alertmanagers[0].api_version: expected v2',
      'alertmanagers[1]: at most one of basic_auth, oauth2 & authorization must be configured',
      'alertmanagers[1].dns_sd_configs[0]: expected a port from 1 to 65535',
      'alertmanagers[1].dns_sd_configs[0]: expected at least one name',
      'alertmanagers[1].file_sd_configs[0].files[0]: expected the path of .yml, .yaml or .json files',
    ]) {
      expect(message).toContain(`etc/prometheus.yml: line 1, column 1: alerting.${error}`);
    }
    expect(discovery.links()).toHaveLength(2);
    await settled();
  });
});
