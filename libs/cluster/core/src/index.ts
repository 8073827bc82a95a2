export type { FromWorker, GossipPort, MainPort, ToWorker } from './worker/messages.ts';
export type { CoreDeps, GossipCore, GossipCoreDeps, LinkSealing, Resolver } from './worker/seams.ts';
export { busPrefix } from './bus/bus.ts';
export type { Beats, Bus, BusHandlers } from './bus/bus.ts';
export { startBusCore } from './bus/bus-core.ts';
export { gossipConfig } from './config.ts';
export type { GossipConfig } from './config.ts';
export { formatHostPort, parseHostPort } from './memberlist/address.ts';
export { resolvePeer } from './peer/resolve-peer.ts';
export { clusterClient } from './client.ts';
export { ALERT_RANGES, MAX_ALERT_RECORDS } from './channel/alert-messages.ts';
export type { AlertMessage, AlertMessageBody, AlertRecord, TenantRecords } from './channel/alert-messages.ts';
export { type ReplicaStatus, encodeEnvelope, type EnvelopeBody } from './channel/envelope.ts';
export { noLeases } from './lease/leases.ts';
export type { Holder, LeaseKey, Leases } from './lease/leases.ts';
export type * from './probes/examination.ts';
export { outsider } from './probes/outsider.ts';
export { clusterMetrics } from './metrics.ts';
export { connectedPorts } from './worker/connected-ports.ts';
export type { ConnectedPorts } from './worker/connected-ports.ts';
export * from './port.ts';
export { startGossipCore } from './worker/gossip-core.ts';
export { portLogger } from './worker/port-logger.ts';
export { WorkerMeter } from './worker/worker-meter.ts';
export { ThrottledWarnings } from './memberlist/throttled-warnings.ts';
export { ConnectionGuard } from './memberlist/guard.ts';
export type { OnRefused } from './memberlist/refusals.ts';
export { encodeTlsFrame, TlsFrameReader, splitTlsFrame } from './memberlist/tls-frame.ts';
export { pushPullScale, retransmitLimit, suspicionBounds, suspicionTimeout } from './memberlist/formulas.ts';
export { labelHeader, splitLabel } from './memberlist/label.ts';
export { compressLzw, decompressLzw } from './memberlist/lzw.ts';
export {
  encodeMessage,
  readPushNode,
  readPushPullHeader,
  readStructMessage,
  readUserHeader,
  wireStates,
  writePushNode,
  writePushPullHeader,
  writeUserHeader,
  type PacketMessage,
  type PushNode,
  type StructMessage,
} from './memberlist/messages.ts';
export { compoundOf, compressIfSmaller, compressMessage, openPacket, withCrc } from './memberlist/packet.ts';
export { RawReader, RawWriter, type SignedInts } from './memberlist/raw-msgpack.ts';
export { decodeStreamMessage, encodeStreamMessage, type StreamMessage } from './memberlist/stream-message.ts';
export { decodeFullState, decodePart, encodeFullState, encodePart } from './peer/part.ts';
