/** Lists which service may call which methods. All other calls are rejected. */
import { AlertmanagerMethods } from './alertmanager.ts';
import { CellMethods } from './cells.ts';
import { ReceiversMethods } from './receivers.ts';
import { SchedulerMethods } from './scheduler.ts';

export const serviceNames = ['scheduler', 'alertmanager', 'receivers'] as const;
export type ServiceName = (typeof serviceNames)[number];

const granted: Readonly<Record<ServiceName, readonly { readonly path: string }[]>> = {
  scheduler: [
    AlertmanagerMethods.streamAlerts,
    AlertmanagerMethods.postAlerts,
    AlertmanagerMethods.listRouting,
    CellMethods.getCellTable,
    SchedulerMethods.follow,
    SchedulerMethods.followTenants,
  ],
  alertmanager: [
    ReceiversMethods.notifyStream,
    ReceiversMethods.notify,
    ReceiversMethods.outcome,
    ReceiversMethods.configure,
    ReceiversMethods.test,
    ReceiversMethods.describe,
    CellMethods.callCell,
  ],
  receivers: [],
};

export const mayCall = (caller: ServiceName, path: string): boolean =>
  granted[caller].some((method) => method.path === path);
