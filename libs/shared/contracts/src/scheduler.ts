/** Messages and methods of the package tocsin.scheduler.v1. Its .proto file explains the fields. */
import type { RpcMethod } from '@tocsin/kernel';
import { rpcMethodOf } from './protobuf-services.ts';
import { SchedulerService } from './gen/scheduler.gen.ts';

export interface FollowRequest {
  readonly follower: string;
}

export interface TenantFollowRequest {
  readonly stream: number;
  readonly tenant: string;
  readonly isEnd: boolean;
}

export interface TenantNews {
  readonly stream: number;
  readonly news?: News | undefined;
  readonly isEnd: boolean;
}

export interface News {
  readonly rulesHash: string;
  readonly isEvaluating: boolean;
  readonly isWhole: boolean;
  readonly instances: readonly InstanceRow[];
  readonly groups: readonly GroupReport[];
}

interface InstanceRow {
  readonly ruleKey: string;
  readonly id: string;
  readonly atMs: number;
  readonly expiresAtMs: number;
  readonly state: Uint8Array;
}

export interface GroupReport {
  readonly key: string;
  readonly slotMs: number;
  readonly evaluatedAtMs: number;
  readonly evaluationSeconds: number;
  readonly rules: readonly RuleReport[];
}

export interface RuleReport {
  readonly health: string;
  readonly lastError: string;
  readonly evaluationSeconds: number;
  readonly evaluatedAtMs: number;
}

export const SchedulerMethods: {
  readonly follow: RpcMethod<FollowRequest, News>;
  readonly followTenants: RpcMethod<TenantFollowRequest, TenantNews>;
} = {
  follow: rpcMethodOf(SchedulerService.method.follow),
  followTenants: rpcMethodOf(SchedulerService.method.followTenants),
};
