export * from './common.ts';
export * from './alertmanager.ts';
export type { AlertBatch, WireAlert } from './alert-batch-decoder.ts';
export * from './cells.ts';
export * from './receivers.ts';
export * from './scheduler.ts';
export * from './access.ts';
export * from './descriptors.ts';
export type { ReplicatedEntry } from './channel-entry.ts';
export {
  AlertMessageSchema,
  ComparisonSchema,
  EnvelopeSchema,
  FullStateSchema,
  type AlertMessage as ProtoAlertMessage,
  type Envelope as ProtoEnvelope,
  type Heartbeat as ProtoHeartbeat,
} from './gen/cluster.gen.ts';
export { MemberlistMessageSchema, PartSchema } from './gen/upstream-cluster.gen.ts';
export { ReadRequestSchema, ReadResponseSchema, WriteRequestSchema } from './gen/upstream-remote.gen.ts';
export * from './nflog-codec.ts';
export {
  integrationDataOf,
  isListed,
  isUnconfirmedEntry,
  markedUnconfirmed,
  nflogKey,
  type NflogEntry,
} from './nflog-entry.ts';
export * from './protobuf-plain.ts';
export {
  BinaryReader,
  BinaryWriter,
  decodeProto,
  encodeProto,
  joinDelimited,
  splitDelimited,
} from './protobuf.ts';
export * from './record-codec.ts';
export * from './silence-codec.ts';
export * from './silence.ts';
