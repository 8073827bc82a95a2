/**
 * Turns services into lines of /etc/hosts, and network policies into routing rules of the node, through which
 * all traffic between pods passes. A service has no address of its own here: it resolves to its ready pods.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { Stage } from '../../support/processes.ts';
import { run } from '../isolation.ts';
import { list, NODE_ADDRESS, type Texts } from './api.ts';
import type { Pod } from './pod.ts';

interface Selector {
  readonly matchLabels?: Texts;
  /** The chart only uses the operator `In`. */
  readonly matchExpressions?: readonly { readonly key: string; readonly values: readonly string[] }[];
}
interface Service {
  readonly selector?: Texts;
  readonly publishNotReadyAddresses?: boolean;
}
interface Policy {
  readonly podSelector: Selector;
  readonly ingress: readonly {
    readonly ports: readonly { readonly port: number; readonly protocol: string }[];
    readonly from?: readonly { readonly podSelector?: Selector }[];
  }[];
}

/** The file is overwritten without being emptied first, so that no lookup finds it empty. */
const HOSTS_BYTES = 4_096;
/** Routing rules know no connections. Answers pass because they go to higher ports. */
const SERVER_PORTS = '1-32767';

export class Network {
  readonly hostsFile: string;
  #rules = new Set<string>();

  constructor(stage: Stage) {
    this.hostsFile = stage.file('hosts', '');
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    run('ip', 'address', 'add', NODE_ADDRESS, 'dev', 'lo');
    // As in Kubernetes, policies do not apply to the node itself.
    run('ip', ...'rule add priority 1 iif lo lookup main'.split(' '));
  }

  async update(pods: readonly Pod[]): Promise<void> {
    const rules = new Set((await list<Policy>('networkpolicies')).flatMap(({ spec }) => rulesOf(spec, pods)));
    const input = [
      ...[...rules].filter((rule) => !this.#rules.has(rule)).map((rule) => `rule add ${rule}\n`),
      ...[...this.#rules].filter((rule) => !rules.has(rule)).map((rule) => `rule delete ${rule}\n`),
    ].join('');
    if (input !== '') execFileSync('ip', ['-batch', '-'], { input });
    this.#rules = rules;
    const hosts = (await list<Service>('services')).flatMap(({ metadata, spec }) =>
      hostsOf(metadata.name, spec, pods),
    );
    writeFileSync(this.hostsFile, `127.0.0.1 localhost\n${hosts.join('')}`.padEnd(HOSTS_BYTES, '\n'), {
      flag: 'r+',
    });
  }
}

const select = (
  pods: readonly Pod[],
  { matchLabels = {}, matchExpressions = [] }: Selector = {},
): readonly Pod[] =>
  pods.filter(
    ({ metadata: { labels } }) =>
      Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
      matchExpressions.every(({ key, values }) => values.includes(labels[key] ?? '')),
  );

function hostsOf(name: string, service: Service, pods: readonly Pod[]): readonly string[] {
  if (service.selector === undefined) return [];
  return select(pods, { matchLabels: service.selector })
    .filter(({ state }) => state === 'ready' || service.publishNotReadyAddresses === true)
    .map(
      ({ address, metadata, spec }) =>
        `${address} ${name} ${spec.subdomain === name ? `${metadata.name}.${name}` : ''}\n`,
    );
}

function rulesOf({ podSelector, ingress }: Policy, pods: readonly Pod[]): readonly string[] {
  const allowed = ingress.flatMap(({ ports, from = [{}] }) =>
    from
      .flatMap((peer) => select(pods, peer.podSelector))
      .flatMap(({ address }) =>
        ports.map(({ port, protocol }) => `from ${address} ipproto ${protocol.toLowerCase()} dport ${port}`),
      ),
  );
  return select(pods, podSelector).flatMap(({ address }) => [
    ...allowed.map((traffic) => `priority 2 to ${address} ${traffic} lookup main`),
    `priority 3 to ${address} dport ${SERVER_PORTS} blackhole`,
  ]);
}
