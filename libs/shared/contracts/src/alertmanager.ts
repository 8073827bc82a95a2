/** Messages and methods of the package tocsin.alertmanager.v1. Its .proto file explains the fields. */
import type { MessageCodec, RpcMethod } from '@tocsin/kernel';
import { AlertmanagerService } from './gen/alertmanager.gen.ts';
import { rpcMethodOf } from './protobuf-services.ts';
import { decodeAlertBatch, type AlertBatch } from './alert-batch-decoder.ts';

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

const { method } = AlertmanagerService;
const postAlerts = rpcMethodOf<AlertBatch, AlertBatchReceipt>(method.postAlerts);

export const alertBatchCodec: MessageCodec<AlertBatch> = { ...postAlerts.request, decode: decodeAlertBatch };

export const AlertmanagerMethods: {
  readonly streamAlerts: RpcMethod<AlertBatch, AlertBatchReceipt>;
  readonly postAlerts: RpcMethod<AlertBatch, AlertBatchReceipt>;
  readonly listRouting: RpcMethod<ListRoutingRequest, ListRoutingResponse>;
} = {
  streamAlerts: {
    ...rpcMethodOf<AlertBatch, AlertBatchReceipt>(method.streamAlerts),
    request: alertBatchCodec,
  },
  postAlerts: { ...postAlerts, request: alertBatchCodec },
  listRouting: rpcMethodOf(method.listRouting),
};
