/**
 * @module cluster-core/worker/gossip-core
 *
 * A cluster that is compatible with Alertmanager. It combines memberlist, the joiner that finds other
 * members, and the queues of updates to send.
 */
import { AppError, ignoreAppError } from '@tocsin/kernel';
import type { ByteStream, Cancel, HostPort } from '@tocsin/kernel';
import type { TcpPing } from '../channel/peer-presence.ts';
import type { GossipConfig } from '../config.ts';
import { examine } from '../probes/examine.ts';
import type { Examination } from '../probes/examination.ts';
import { labelOverhead } from '../memberlist/label.ts';
import { startLoop } from '../memberlist/loop.ts';
import { Memberlist } from '../memberlist/memberlist.ts';
import type { MemberlistDelegate } from '../memberlist/memberlist.ts';
import type { NodeRecord } from '../memberlist/node-table.ts';
import { clusterMetrics } from '../metrics.ts';
import { GossipQueue } from '../peer/gossip-queue.ts';
import { Joiner } from '../peer/joiner.ts';
import { OversizeSender } from '../peer/oversize.ts';
import { OwnName } from '../peer/own-name.ts';
import type { ChannelName } from '../port.ts';
import { MAX_GOSSIP_BYTES } from './entry-flow.ts';
import type { Membership, MembershipContext, Peer } from './membership.ts';
import type { GossipPort } from './messages.ts';
import type { GossipCore, GossipCoreDeps } from './seams.ts';
import { startWorkerCore } from './worker-core.ts';
import { refusals, wrapLinks } from './wrapped-links.ts';
import type { WrappedLinks } from './wrapped-links.ts';

const PRUNE_INTERVAL_MS = 15 * 60_000;
const EXCHANGE_MEMBERS = 3;

/**
 * Runs the cluster for the main thread behind `port`. The links must be bound already.
 * Throws AppError `invalid` if the advertised address is not a literal one.
 */
export function startGossipCore(deps: GossipCoreDeps, config: GossipConfig, port: GossipPort): GossipCore {
  return startWorkerCore(deps, config, port, (context) => new GossipMembership(deps, config, context));
}

class GossipMembership implements Membership {
  readonly address: HostPort;
  readonly isCutOff = false;
  readonly #deps: GossipCoreDeps;
  readonly #config: GossipConfig;
  readonly #context: MembershipContext;
  readonly #links: WrappedLinks;
  readonly #memberlist: Memberlist;
  readonly #queue: GossipQueue;
  readonly #oversize: OversizeSender<NodeRecord>;
  readonly #joiner: Joiner;
  #memberCount = 1;
  readonly #ownName: OwnName | undefined;
  readonly #loops: Cancel[] = [];

  constructor(deps: GossipCoreDeps, config: GossipConfig, context: MembershipContext) {
    this.address = config.advertiseAddress;
    this.#deps = deps;
    this.#config = config;
    this.#context = context;
    this.#links = wrapLinks(deps, config, refusals(context.meter, context.complaints), context.onPacket);
    this.#queue = new GossipQueue({
      meter: context.meter,
      retransmitMultiplier: config.gossipNodes,
      memberCount: () => this.#memberCount,
      onQueued: () => this.#memberlist.wakeGossip(),
    });
    const packetOverheadBytes = labelOverhead(config.label) + (deps.sealing?.overheadBytes ?? 0);
    this.#memberlist = new Memberlist(
      { ...context, ...this.#links },
      { ...config, packetOverheadBytes },
      this.#delegate(),
    );
    this.#oversize = this.#newOversizeSender();
    this.#joiner = this.#newJoiner(deps);
    if (config.advertiseName !== '') this.#ownName = this.#newOwnName(deps, config.advertiseName);
  }

  start(): void {
    this.#memberlist.start();
  }

  join(): void {
    const loop = (intervalMs: number, run: () => void): void => {
      this.#loops.push(startLoop(this.#context, () => intervalMs, run));
    };
    loop(PRUNE_INTERVAL_MS, () => this.#queue.prune());
    loop(this.#config.refreshIntervalMs, () => void this.#ownName?.check());
    this.#joiner.start();
  }

  setDatabasePeers(addresses: readonly HostPort[]): void {
    this.#joiner.setDatabasePeers(addresses);
  }

  async stop(): Promise<void> {
    for (const cancel of this.#loops) cancel();
    this.#joiner.stop();
    this.#memberlist.stop();
    await Promise.all([this.#links.packets.close(), this.#links.streams.close()]);
  }

  members(): readonly Peer[] {
    return this.#memberlist.members().map(peerOf);
  }

  // ---- messages -------------------------------------------------------------------------------------

  send(peer: string, payload: Uint8Array): void {
    const node = this.#memberlist.node(peer);
    if (node !== undefined) this.#memberlist.send(node, payload);
  }

  async sendReliably(peer: string, payload: Uint8Array): Promise<void> {
    const node = this.#memberlist.node(peer);
    if (node !== undefined) await this.#memberlist.sendReliably(node, payload);
  }

  async connect(peer: string): Promise<ByteStream> {
    const node = this.#memberlist.node(peer);
    if (node === undefined) throw new AppError('unavailable', `peer ${peer}: is not a member`);
    return this.#memberlist.connect(node);
  }

  async pingOverTcp(peer: string): Promise<TcpPing> {
    const node = this.#memberlist.node(peer);
    return node === undefined ? 'silent' : this.#memberlist.pingOverTcp(node);
  }

  follow(): void {
    // Gossip delivers all channels.
  }

  broadcast(channel: ChannelName, part: Uint8Array): void {
    if (part.length > MAX_GOSSIP_BYTES) this.#oversize.add(channel, part);
    else this.#queue.add(part);
  }

  relay(part: Uint8Array): void {
    this.#queue.add(part);
  }

  get isDrained(): boolean {
    return this.#queue.size === 0 && this.#oversize.isIdle;
  }

  async exchange(): Promise<void> {
    await this.#memberlist.pushPullWithAny(EXCHANGE_MEMBERS);
  }

  exchangeWith(peer: string): void {
    const node = this.#memberlist.node(peer);
    if (node === undefined) return;
    this.#memberlist.pushPullWith(node).catch(ignoreAppError);
  }

  examine(): Promise<Examination> {
    const { streams } = this.#links;
    const deps = { ...this.#deps, streams, plainStreams: this.#deps.streams, ping: this.#memberlist.ping };
    return examine(deps, {
      ...this.#config,
      name: this.#memberlist.name,
      address: this.address,
      isEncrypted: this.#deps.sealing !== undefined && this.#deps.sealing.isOptional !== true,
      members: this.members().map(({ address }) => address),
    });
  }

  measure(): void {
    const { meter } = this.#context;
    meter.set(clusterMetrics.messagesQueued, this.#queue.size, {});
    meter.set(clusterMetrics.healthScore, this.#memberlist.healthScore, {});
    meter.set(clusterMetrics.failedPeers, this.#joiner.failedPeers, {});
  }

  // ---- leaving --------------------------------------------------------------------------------------

  prepareToLeave(): void {
    this.#joiner.stop();
    this.#memberlist.hurry();
  }

  leave(timeoutMs: number): Promise<void> {
    return this.#memberlist.leave(timeoutMs);
  }

  // ---- parts ----------------------------------------------------------------------------------------

  #delegate(): MemberlistDelegate {
    const context = this.#context;
    const { meter } = context;
    return {
      ...(this.#config.mayRename && { rename: () => context.rename() }),
      localState: (request) => context.localState(request),
      exchangeDifferences: (peer, pushPull) => context.exchangeDifferences(peer, pushPull),
      pingByConnection: (peer) => context.pingByConnection(peer),
      onConnection: (stream) => context.onConnection(stream),
      mergeState: (state) => context.onState(state),
      onUserMessage: (payload) => context.onMessage(payload),
      takeBroadcasts: (overhead, limit) => this.#queue.take(overhead, limit),
      queuedBroadcasts: () => this.#queue.size,
      onJoin: (node) => this.#onJoin(node),
      onLeave: (node) => this.#onLeave(node),
      onUpdate: (node) => {
        context.logger.debug('NotifyUpdate', { node: node.name, addr: node.hostPort });
        meter.add(clusterMetrics.peersUpdated, 1, {});
      },
      onConflict: () => meter.add(clusterMetrics.nameConflicts, 1, {}),
      onAlive: (peer) => meter.add(clusterMetrics.aliveMessages, 1, { peer }),
      onRoundTrip: (peer, rttMs) => {
        meter.observe(clusterMetrics.pings, rttMs / 1000, { peer });
        context.onRoundTrip(peer, rttMs);
      },
      onBadPacket: (reason) => meter.add(clusterMetrics.refusedMessages, 1, { reason }),
      onDroppedStream: (reason) => meter.add(clusterMetrics.refusedMessages, 1, { reason }),
    };
  }

  #onJoin(node: NodeRecord): void {
    // Alertmanager and Grafana log this exact word, and people search for it to see who joined.
    this.#context.logger.info('NotifyJoin', { node: node.name, addr: node.hostPort });
    this.#memberCount = this.#memberlist.members().length;
    if (node.name !== this.#memberlist.name) this.#joiner.onJoin(node.hostPort);
    this.#context.onJoin(peerOf(node));
  }

  #onLeave(node: NodeRecord): void {
    this.#context.logger.debug('NotifyLeave', { node: node.name, addr: node.hostPort });
    this.#memberCount = this.#memberlist.members().length;
    if (node.name !== this.#memberlist.name && !this.#isMember(node.hostPort))
      this.#joiner.onLeave(node.hostPort);
    this.#context.onLeave(peerOf(node), node.state);
    if (node.state === 'left') this.#context.onGoodbye(node.name);
  }

  #isMember(address: HostPort): boolean {
    return this.#memberlist.members().some((node) => node.hostPort === address);
  }

  #newOversizeSender(): OversizeSender<NodeRecord> {
    return new OversizeSender<NodeRecord>({
      ...this.#context,
      targets: () =>
        this.#memberlist
          .members()
          .filter(({ name }) => name !== this.#memberlist.name && !this.#context.isConnected(name)),
      send: (node, payload) => this.#memberlist.sendReliably(node, payload),
    });
  }

  #newOwnName({ resolver }: GossipCoreDeps, name: HostPort): OwnName {
    const deps = {
      resolver,
      logger: this.#context.logger,
      address: () => this.#memberlist.address,
      moveTo: (address: HostPort) => {
        this.#memberlist.moveTo(address);
        this.#context.onMove();
      },
    };
    return new OwnName(deps, name);
  }

  #newJoiner({ resolver }: GossipCoreDeps): Joiner {
    const { meter, onFirstJoin } = this.#context;
    const deps = {
      ...this.#context,
      resolver,
      join: (address: HostPort) => this.#memberlist.join(address),
      isMember: (address: HostPort) => this.#isMember(address),
      onFirstJoin,
      onRefreshJoin: (isJoined: boolean) =>
        meter.add(isJoined ? clusterMetrics.refreshJoins : clusterMetrics.refreshJoinsFailed, 1, {}),
      onReconnect: (isJoined: boolean) =>
        meter.add(isJoined ? clusterMetrics.reconnections : clusterMetrics.reconnectionsFailed, 1, {}),
    };
    return new Joiner(deps, this.#config);
  }
}

const peerOf = ({ name, hostPort }: NodeRecord): Peer => ({ name, address: hostPort });
