/** Messages and methods of tocsin.alertmanager.v1.CellService. Its .proto file explains the fields. */
import type { RpcMethod } from '@tocsin/kernel';
import { CellService } from './gen/cells.gen.ts';
import { rpcMethodOf } from './protobuf-services.ts';

interface GetCellTableResponse {
  readonly cell: string;
  readonly revision: number;
  readonly isUnchanged: boolean;
  readonly tenants: readonly { readonly tenant: string; readonly cell: string }[];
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
