import { AlertmanagerService } from './gen/alertmanager.gen.ts';
import { CellService } from './gen/cells.gen.ts';
import { descriptorSetOf } from './protobuf-services.ts';
import { ReceiversService } from './gen/receivers.gen.ts';
import { SchedulerService } from './gen/scheduler.gen.ts';

/** Returns all our services as an encoded `FileDescriptorSet`. */
export const serviceDescriptors = (): Uint8Array =>
  descriptorSetOf([AlertmanagerService, CellService, ReceiversService, SchedulerService]);
