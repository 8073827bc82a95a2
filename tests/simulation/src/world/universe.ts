/**
 * @module simulation/world/universe
 *
 * All processes of one installation, the network between them, and the services that they use. The universe
 * itself causes no faults; the plan of a scenario does (faults.ts).
 */
import { VirtualBus, VirtualNetwork, VirtualWorld, type VirtualThread } from '@tocsin/cluster-core/testing';
import type { HostPort, OutboundMail, PacketLink, SmtpAnswer } from '@tocsin/kernel';
import type { ConfigurationFiles } from '@tocsin/scheduler-service';
import { DATA_SOURCES, INHIBIT_RULES, RULES, prometheusFor, type Trouble } from '../workload.ts';
import { seconds, timings } from '../timings.ts';
import { AlertmanagerProcess, PAGER_URL_FILE } from './alertmanager-process.ts';
import { Disk } from './disk.ts';
import type { Process } from './process.ts';
import { Prometheus, type Targets } from './prometheus.ts';
import { ReceiversProcess } from './receivers-process.ts';
import { repeat, turn } from './real-world.ts';
import { RpcNetwork } from './rpc-network.ts';
import { SchedulerProcess } from './scheduler-process.ts';
import { Sink } from './sink.ts';
import { Trace } from './trace.ts';
import { VirtualWeb } from './virtual-http.ts';

export interface Topology {
  readonly alertmanagers: number;
  /** Indices of the alertmanagers that are foreign peers. If missing, there are none. */
  readonly foreign?: readonly number[];
  /** Whether the alertmanagers communicate only through a bus instead of gossip. */
  readonly onBus?: boolean;
  /** The names of cells, which get equal shares of the alertmanagers in this order. If missing, cells are off. */
  readonly cells?: readonly string[];
  readonly receivers: number;
  readonly schedulers: number;
  /** If set, two Prometheus servers send the troubles, and find the alertmanagers in this way. */
  readonly prometheus?: Targets;
  /** Whether all alertmanagers share a database. Otherwise each has its own files. */
  readonly isStoreShared: boolean;
  /** Whether calls are encoded with protobuf. */
  readonly withCodecs: boolean;
  /** Whether notifications go to a chat, with a group for each alert. */
  readonly toChat?: boolean;
  /** Whether that chat gets digests during storms. Alerts with the severity `page` are critical. */
  readonly hasStormDigest?: boolean;
  /** Number of machines that can have problems. Default: 3. */
  readonly instances?: number;
  /** Default: the values in `timings`. */
  readonly groupIntervalMs?: number;
  readonly peerTimeoutMs?: number;
  /** Default: true. */
  readonly exchangesAlerts?: boolean;
}

interface UniverseOptions {
  readonly seed: number;
  readonly topology: Topology;
  readonly troubles: readonly Trouble[];
  /** The rule file of the schedulers. Default: one rule for each kind of trouble. */
  readonly rules?: string;
}

export class Universe {
  readonly hasStormDigest: boolean;
  readonly world: VirtualWorld;
  readonly network: VirtualNetwork;
  readonly bus: VirtualBus | undefined;
  readonly rpc: RpcNetwork;
  readonly web: VirtualWeb;
  readonly trace: Trace;
  readonly sink: Sink;
  readonly alertmanagers: readonly AlertmanagerProcess[];
  readonly receivers: readonly ReceiversProcess[];
  readonly schedulers: readonly SchedulerProcess[];
  /** It sends nothing until somebody starts it. */
  readonly prometheus: Prometheus = new Prometheus(this);
  /** The database that replicas share if `isStoreShared` is set. */
  readonly database: Disk;
  readonly configuration: string;
  readonly groupIntervalMs: number;
  readonly peerTimeoutMs: number;
  readonly exchangesAlerts: boolean;
  readonly rules: ConfigurationFiles;
  isSourceUnreachable = false;
  /** Answers in place of all mail servers. */
  mail: (mail: Parameters<OutboundMail['send']>[0]) => SmtpAnswer = () => ({
    code: 250,
    text: 'ok',
    refused: [],
  });
  /** Probability that a packet arrives twice. */
  duplication = 0;
  /** Packets to and from these addresses are held back until they are removed from the set. */
  readonly clogged: Set<HostPort> = new Set();
  #kept: (() => void)[] = [];

  constructor({ seed, topology, troubles, rules = RULES }: UniverseOptions) {
    this.rules = {
      dataSources: { file: 'datasources.yml', text: DATA_SOURCES },
      rules: [{ file: 'rules.yml', dataSource: '', text: rules }],
      provisioning: [],
    };
    this.peerTimeoutMs = topology.peerTimeoutMs ?? timings.peerTimeoutMs;
    this.exchangesAlerts = topology.exchangesAlerts ?? true;
    this.groupIntervalMs = topology.groupIntervalMs ?? timings.groupIntervalMs;
    this.configuration =
      topology.toChat === true ? CHAT_CONFIGURATION : configurationWith('', topology.groupIntervalMs);
    this.hasStormDigest = topology.hasStormDigest === true;
    if (this.hasStormDigest) this.configuration += STORM_DIGEST;
    if (topology.prometheus !== undefined) this.configuration += INHIBIT_RULES;
    this.world = new VirtualWorld({ seed, turn, repeat });
    this.trace = new Trace(() => this.world.now);
    const delays = this.world.random.fork('delays');
    // Each packet has its own delay, so packets can overtake each other.
    this.network = new VirtualNetwork(this.world, { delayMs: () => 1 + delays.below(10) });
    this.bus = topology.onBus === true ? new VirtualBus(this.world) : undefined;
    this.rpc = new RpcNetwork(this.world, this.network, { withCodecs: topology.withCodecs });
    this.web = new VirtualWeb(this.world, this.network);
    this.sink = new Sink(this);
    this.web.serve('sink', this.sink.serve);
    const prometheus = prometheusFor(troubles, this.world.clock.wall());
    this.web.serve('prometheus', (request) =>
      this.isSourceUnreachable ? { status: 503 } : prometheus(request),
    );
    const shared = new Disk(this.world, 'shared');
    this.database = shared;
    const several = <T>(count: number, make: (index: number) => T): T[] =>
      Array.from({ length: count }, (_, index) => make(index));
    this.receivers = several(
      topology.receivers,
      (index) => new ReceiversProcess(this, `rcv-${index}`, `10.0.1.${index + 1}:9098`),
    );
    this.alertmanagers = several(topology.alertmanagers, (index) => {
      const hasDatabase = topology.isStoreShared;
      const isForeign = topology.foreign?.includes(index) === true;
      return new AlertmanagerProcess(this, nameAt(index), `10.0.0.${index + 1}:9094`, {
        hasDatabase,
        isForeign,
        cell: topology.cells?.[Math.floor((index * topology.cells.length) / topology.alertmanagers)],
      });
    });
    this.schedulers = several(
      topology.schedulers,
      (index) => new SchedulerProcess(this, `sch-${index}`, `10.0.2.${index + 1}:9097`, shared),
    );
  }

  get processes(): readonly Process[] {
    return [...this.receivers, ...this.alertmanagers, ...this.schedulers];
  }

  named(name: string): Process {
    const found = this.processes.find((process) => process.name === name);
    if (found === undefined) throw new Error(`there is no process ${name}`);
    return found;
  }

  /** Sends packets through the network, with duplicates and delays. */
  packets(thread: VirtualThread, local: HostPort): PacketLink {
    const inner = this.network.packets(thread, local);
    const chance = this.world.random.fork(`packets of ${local}`);
    return {
      ...inner,
      send: (to, packet) => {
        const go = (): void => inner.send(to, packet);
        if (this.clogged.has(local) || this.clogged.has(to)) this.#kept.push(go);
        else go();
        if (chance.float() < this.duplication) go();
      },
    };
  }

  unclog(): void {
    this.clogged.clear();
    for (const go of this.#kept.splice(0)) go();
  }

  start(): void {
    for (const process of this.processes) process.start();
  }
}

/** Names are sorted like numbers, so that index and position agree. */
const nameAt = (index: number): string => `am-${index.toString(16)}`;

/** `routes` contains additional routes as lines of YAML, which precede the others. */
export const configurationWith = (
  routes: string,
  groupIntervalMs: number = timings.groupIntervalMs,
): string => `
route:
  receiver: notes
  group_by: [alertname]
  group_wait: ${seconds(timings.groupWaitMs)}
  group_interval: ${seconds(groupIntervalMs)}
  repeat_interval: ${seconds(timings.repeatIntervalMs)}
  routes:${routes}
    - matchers: ['severity="page"']
      receiver: pager
receivers:
  - name: notes
    webhook_configs: [{url: 'http://sink/notes'}]
  - name: pager
    webhook_configs: [{url_file: ${PAGER_URL_FILE}}]
`;

const STORM_DIGEST = `    storm_digest: {messages_per_minute: 3, critical_matchers: ['severity="page"']}\n`;

const CHAT_CONFIGURATION = `
route:
  receiver: chat
  group_by: [alertname, instance]
  group_wait: ${seconds(timings.groupWaitMs)}
  group_interval: ${seconds(timings.groupIntervalMs)}
  repeat_interval: ${seconds(timings.repeatIntervalMs)}
receivers:
  - name: chat
    slack_configs:
      - api_url: 'http://sink/chat'
        send_resolved: true
        title: '{{ .ExternalURL }}'
        text: "{{ range .Alerts }}{{ .Status }} {{ .Fingerprint }}\\n{{ end }}"
`;
