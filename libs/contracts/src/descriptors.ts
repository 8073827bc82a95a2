import {
  AlertmanagerService,
  CellService,
  descriptorSetOf,
  ReceiversService,
  SchedulerService,
} from '@tocsin/wire';

/** Returns all our services as an encoded `FileDescriptorSet`. */
export const serviceDescriptors = (): Uint8Array =>
  descriptorSetOf([AlertmanagerService, CellService, ReceiversService, SchedulerService]);
