/** Messages and methods of tocsin.alertmanager.v1.CellService. Its .proto file explains the fields. */
import type { RpcMethod } from '@tocsin/kernel';
import { CellService, rpcMethodOf } from '@tocsin/wire';

interface TenantPlacement {
  readonly tenant: string;
  readonly cell: string;
  readonly version: number;
  readonly move?: { readonly from: string; readonly to: string; readonly step: 'copying' | 'leading' };
}

export interface GetCellTableResponse {
  readonly cell: string;
  readonly firstCell: string;
  readonly revision: number;
  readonly isUnchanged: boolean;
  readonly cells: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  readonly tenants: readonly TenantPlacement[];
}

export const CellMethods: {
  readonly getCellTable: RpcMethod<{ readonly knownRevision: number }, GetCellTableResponse>;
  readonly callCell: RpcMethod<
    { readonly method: string; readonly input: string; readonly body: Uint8Array },
    { readonly output: string; readonly body: Uint8Array }
  >;
} = {
  getCellTable: rpcMethodOf(CellService.method.getCellTable),
  callCell: rpcMethodOf(CellService.method.callCell),
};
