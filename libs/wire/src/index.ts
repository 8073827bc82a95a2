export * from './utf8.ts';
export * from './bytes.ts';
export * from './base64.ts';
export * from './http-text.ts';
export * from './hash64.ts';
export * from './hashes.ts';
export * from './ip-address.ts';
export * from './protobuf.ts';
export * from './protobuf-plain.ts';
export * from './protobuf-services.ts';
export { AlertmanagerService } from './gen/alertmanager.gen.ts';
export { CellService } from './gen/cells.gen.ts';
export { ReceiversService } from './gen/receivers.gen.ts';
export { SchedulerService } from './gen/scheduler.gen.ts';
export {
  AlertMessageSchema,
  ComparisonSchema,
  EnvelopeSchema,
  FullStateSchema,
  RecordSchema,
} from './gen/cluster.gen.ts';
export type {
  AlertMessage as ProtoAlertMessage,
  Envelope as ProtoEnvelope,
  Heartbeat as ProtoHeartbeat,
} from './gen/cluster.gen.ts';
export { MemberlistMessageSchema, PartSchema } from './gen/upstream-cluster.gen.ts';
export { MeshEntrySchema } from './gen/upstream-nflog.gen.ts';
export type { Entry as ProtoLogEntry } from './gen/upstream-nflog.gen.ts';
export { ReadRequestSchema, ReadResponseSchema, WriteRequestSchema } from './gen/upstream-remote.gen.ts';
export { MeshSilenceSchema, SilenceSchema } from './gen/upstream-silence.gen.ts';
export type { Matcher as ProtoMatcher } from './gen/upstream-silence.gen.ts';
export * from './json.ts';
