export * from './common.ts';
export * from './alertmanager.ts';
export type { AlertBatch, WireAlert } from './alert-batch-decoder.ts';
export * from './cells.ts';
export * from './receivers.ts';
export * from './scheduler.ts';
export * from './access.ts';
export * from './descriptors.ts';
