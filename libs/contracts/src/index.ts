export * from './common.ts';
export * from './alertmanager.ts';
export * from './cells.ts';
export * from './receivers.ts';
export * from './scheduler.ts';
export * from './access.ts';
export { tocsinDescriptor } from './gen/descriptors.gen.ts';
