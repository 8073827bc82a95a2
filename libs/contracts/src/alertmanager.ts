/** Messages and methods of the package tocsin.alertmanager.v1. Its .proto file explains the fields. */
import type { MessageCodec, RpcMethod } from '@tocsin/kernel';
import { codecOf } from './codec.ts';
import type { Label, Timestamp } from './common.ts';

export interface WireAlert {
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  readonly startsAt?: Timestamp | undefined;
  readonly endsAt?: Timestamp | undefined;
  readonly generatorUrl: string;
  readonly traceparent: string;
}

export interface AlertBatch {
  readonly number: number;
  readonly tenant: string;
  readonly alerts: readonly WireAlert[];
  readonly sender: string;
  readonly traceparent: string;
  readonly sentAt?: Timestamp | undefined;
  readonly isBehind?: boolean;
  readonly waitedMs?: number;
}

export interface Rejection {
  readonly index: number;
  readonly reason: string;
}

export interface AlertBatchReceipt {
  readonly number: number;
  readonly rejections: readonly Rejection[];
}

interface ListRoutingRequest {
  readonly tenant: string;
}

/** What a rule can choose for its notifications. */
export interface ListRoutingResponse {
  readonly receivers: readonly string[];
  readonly policies: readonly string[];
  readonly timeIntervals: readonly string[];
  readonly hasTenants: boolean;
}

export const alertBatchCodec: MessageCodec<AlertBatch> = codecOf('alertmanager.v1.AlertBatch');
const alertBatchReceiptCodec: MessageCodec<AlertBatchReceipt> = codecOf('alertmanager.v1.AlertBatchReceipt');

const methodOf = (name: string, kind: 'unary' | 'bidi'): RpcMethod<AlertBatch, AlertBatchReceipt> => ({
  path: `/tocsin.alertmanager.v1.AlertmanagerService/${name}`,
  kind,
  request: alertBatchCodec,
  response: alertBatchReceiptCodec,
});

export const AlertmanagerMethods: {
  readonly streamAlerts: RpcMethod<AlertBatch, AlertBatchReceipt>;
  readonly postAlerts: RpcMethod<AlertBatch, AlertBatchReceipt>;
  readonly listRouting: RpcMethod<ListRoutingRequest, ListRoutingResponse>;
} = {
  streamAlerts: methodOf('StreamAlerts', 'bidi'),
  postAlerts: methodOf('PostAlerts', 'unary'),
  listRouting: {
    path: '/tocsin.alertmanager.v1.AlertmanagerService/ListRouting',
    kind: 'unary',
    request: codecOf('alertmanager.v1.ListRoutingRequest'),
    response: codecOf('alertmanager.v1.ListRoutingResponse'),
  },
};
