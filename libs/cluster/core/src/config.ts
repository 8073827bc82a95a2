/**
 * @module cluster-core/config
 *
 * The complete configuration of the gossip engine: durations in milliseconds, and nothing is optional.
 * `gossipConfig` fills in the defaults of Alertmanager.
 */
import { AppError } from '@tocsin/kernel';
import type { HostPort } from '@tocsin/kernel';
import { utf8Length } from '@tocsin/wire';
import { isServiceName, parseHostPort } from './memberlist/address.ts';
import type { ChannelName } from './port.ts';

export interface GossipConfig {
  /** Own name in the cluster: `--cluster.peer-name`, or a new ULID made by the caller. */
  readonly name: string;
  /** Whether the name gets a suffix if another running process uses it. */
  readonly mayRename: boolean;
  /**
   * `--cluster.label`, at most 255 bytes; '' for none. The core adds it to packets, see
   * `GossipCoreDeps.packets`.
   */
  readonly label: string;
  /** `--cluster.listen-address`, at least one. UDP and TCP use the same port. Port 0 means any free port. */
  readonly bindAddresses: readonly HostPort[];
  /**
   * Literal `ip:port` at which peers reach this replica. '' if the operator set none: then the transport
   * chooses one (tests/conformance/spec/gossip.md 3.2) and fills it in, with the real port, before the core starts.
   */
  readonly advertiseAddress: HostPort;
  /** `host:port` if the operator set a host name, which is then looked up regularly. Otherwise ''. */
  readonly advertiseName: HostPort;
  /** `--cluster.peer`: `host:port` with a name or a literal address, or `_service._tcp.name`. */
  readonly peers: readonly string[];
  /** These channels are part of every full state, even when they are empty. */
  readonly channels: readonly ChannelName[];
  /** Whether replicas exchange alerts. Only safe when strangers cannot read or send cluster messages. */
  readonly exchangesAlerts: boolean;

  readonly gossipIntervalMs: number;
  /** How many members get the updates of one gossip round. Also the transmit multiplier of user messages. */
  readonly gossipNodes: number;
  /** 0 means only on joining. */
  readonly pushPullIntervalMs: number;
  readonly tcpTimeoutMs: number;
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  /** The readiness gate opens after this time at the latest; 0 means at once. */
  readonly settleTimeoutMs: number;
  /** 0 means never. */
  readonly reconnectIntervalMs: number;
  /** 0 means that peers are redialled for ever. */
  readonly reconnectTimeoutMs: number;
  readonly refreshIntervalMs: number;
  /** How long the start waits while the name of a peer resolves to no address. */
  readonly peersResolveTimeoutMs: number;
}

/** Defaults of everything that does not depend on other settings. */
const gossipDefaults: Omit<GossipConfig, 'name' | 'gossipNodes'> = {
  mayRename: true,
  label: '',
  bindAddresses: ['0.0.0.0:9094'],
  advertiseAddress: '',
  advertiseName: '',
  peers: [],
  channels: ['nfl', 'sil'],
  exchangesAlerts: false,
  gossipIntervalMs: 200,
  pushPullIntervalMs: 60_000,
  tcpTimeoutMs: 10_000,
  probeIntervalMs: 1000,
  probeTimeoutMs: 500,
  settleTimeoutMs: 60_000,
  reconnectIntervalMs: 10_000,
  reconnectTimeoutMs: 6 * 3_600_000,
  refreshIntervalMs: 15_000,
  peersResolveTimeoutMs: 15_000,
};

const mayBeZero: ReadonlySet<string> = new Set([
  'pushPullIntervalMs',
  'settleTimeoutMs',
  'reconnectIntervalMs',
  'reconnectTimeoutMs',
  'peersResolveTimeoutMs',
]);
const MIN_GOSSIP_NODES = 3;
const MAX_LABEL_BYTES = 255;
/** With a longer name, a packet would have no space left for a message. */
const MAX_NAME_BYTES = 256;

/**
 * Fills the defaults and checks what can be checked without sockets.
 * Throws AppError `invalid`, naming the setting, the value and what was expected.
 */
export function gossipConfig(given: Partial<GossipConfig> & { readonly name: string }): GossipConfig {
  const peers = given.peers ?? gossipDefaults.peers;
  const config: GossipConfig = {
    ...gossipDefaults,
    gossipNodes: Math.max(Math.trunc(peers.length / 2), MIN_GOSSIP_NODES),
    ...given,
    peers,
  };
  check(config);
  return config;
}

function check(config: GossipConfig): void {
  const nameBytes = utf8Length(config.name);
  if (nameBytes < 1 || nameBytes > MAX_NAME_BYTES)
    throw AppError.invalid(`cluster peer name: "${config.name}" must have 1 to ${MAX_NAME_BYTES} bytes`);
  if (utf8Length(config.label) > MAX_LABEL_BYTES)
    throw AppError.invalid(`cluster label: "${config.label}" must have at most ${MAX_LABEL_BYTES} bytes`);
  for (const peer of config.peers) if (!isServiceName(peer)) parseHostPort(peer, 'cluster peer');
  if (config.advertiseAddress !== '') parseHostPort(config.advertiseAddress, 'cluster advertise address');
  for (const [setting, value] of Object.entries(config)) {
    if (typeof value !== 'number' || (value === 0 && mayBeZero.has(setting))) continue;
    if (!(Number.isFinite(value) && value > 0))
      throw AppError.invalid(`cluster ${setting}: ${value} must be greater than 0`);
  }
}
