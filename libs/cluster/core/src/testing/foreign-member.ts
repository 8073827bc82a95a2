/**
 * A foreign peer for tests: it gossips like Alertmanager and does not understand the messages between Tocsin
 * replicas. It records what it receives, so that tests can check what foreign peers see.
 */
import { joinDelimited } from '@tocsin/contracts';
import type { HostPort, Logger } from '@tocsin/kernel';
import { gossipConfig } from '../config.ts';
import { BroadcastQueue } from '../memberlist/broadcast-queue.ts';
import { Memberlist } from '../memberlist/memberlist.ts';
import { decodeFullState, decodePart, encodePart } from '../peer/part.ts';
import type { Part } from '../peer/part.ts';
import { Replicas } from '../peer/replicas.ts';
import type { GossipConfig } from '../config.ts';
import type { ChannelCodec, ChannelEntry, ChannelName } from '../port.ts';
import { plainCodec } from './plain-channel.ts';
import type { VirtualNetwork } from './virtual-network.ts';
import { VirtualThread } from './virtual-world.ts';
import type { VirtualWorld } from './virtual-world.ts';

export interface ForeignMemberOptions {
  readonly name: string;
  readonly address: HostPort;
  /** If absent, the member gets a thread of its own. */
  readonly thread?: VirtualThread;
  readonly config?: Partial<GossipConfig>;
  readonly codecFor?: (channel: ChannelName) => ChannelCodec | undefined;
  /** Called with entries from others that were new. */
  readonly onEntries?: (channel: ChannelName, entries: readonly ChannelEntry[]) => void;
  readonly onMembers?: () => void;
}

export interface ForeignMember {
  readonly memberlist: Memberlist;
  readonly thread: VirtualThread;
  readonly replicas: Replicas;
  /** Updates that came by gossip or TCP, in order. */
  readonly updates: Part[];
  /** Keys of the parts of every full state received. */
  readonly stateKeys: string[][];
  broadcast(channel: ChannelName, entry: ChannelEntry): void;
}

const MAX_QUEUED = 4096;
const GOSSIP_NODES = 3;
const MAX_GOSSIP_BYTES = 700;
const silent = (): void => undefined;
const quiet: Logger = { debug: silent, info: silent, warn: silent, error: silent, with: () => quiet };

export function startForeignMember(
  world: VirtualWorld,
  network: Pick<VirtualNetwork, 'packets' | 'streams'>,
  options: ForeignMemberOptions,
): ForeignMember {
  const { name, address, thread = new VirtualThread(world, name), onMembers = silent } = options;
  const codecFor = options.codecFor ?? ((): ChannelCodec => plainCodec);
  const queue = new BroadcastQueue({ retransmitMultiplier: GOSSIP_NODES, maxQueued: MAX_QUEUED });
  const replicas = new Replicas(['nfl', 'sil']);
  const updates: Part[] = [];
  const stateKeys: string[][] = [];
  const merge = ({ key, data }: Part): readonly ChannelEntry[] => {
    const codec = codecFor(key);
    if (codec === undefined || (key !== 'nfl' && key !== 'sil')) return [];
    const { changed } = replicas.merge(key, codec.split(data), world.clock.wall());
    if (changed.length > 0 && data.length <= MAX_GOSSIP_BYTES) {
      queue.add(encodePart({ key, data }));
      memberlist.wakeGossip();
    }
    return changed;
  };
  const receive = (part: Part): void => {
    const changed = merge(part);
    if (changed.length > 0) options.onEntries?.(part.key, changed);
  };
  const memberlist: Memberlist = new Memberlist(
    {
      clock: thread.clock,
      timers: thread.timers,
      random: thread.random,
      logger: quiet,
      packets: network.packets(thread, address),
      streams: network.streams(thread, address),
    },
    { ...gossipConfig({ ...options.config, name, advertiseAddress: address }), packetOverheadBytes: 0 },
    {
      localState: () => replicas.fullState(),
      mergeState: (state) => {
        const parts = decodeFullState(state);
        stateKeys.push(parts.map(({ key }) => key));
        parts.forEach(receive);
      },
      onUserMessage: (payload) => {
        const part = decodePart(new Uint8Array(payload));
        updates.push(part);
        receive(part);
      },
      takeBroadcasts: (overhead, limit) => queue.take(overhead, limit, memberlist.members().length),
      queuedBroadcasts: () => queue.size,
      onJoin: onMembers,
      onLeave: onMembers,
      onUpdate: silent,
      onConflict: silent,
      onAlive: silent,
      onRoundTrip: silent,
      onBadPacket: silent,
      onDroppedStream: silent,
    },
  );
  memberlist.start();
  return {
    memberlist,
    thread,
    replicas,
    updates,
    stateKeys,
    broadcast: (key, entry) => void merge({ key, data: joinDelimited([entry.bytes]) }),
  };
}
