import type { AuditTrail, HostPort, LocalCopy, RpcLink, RuleStore } from '@tocsin/kernel';
import type { CellRows } from './cell-rows.ts';

/** What a replica with `--cell.name` needs from outside. */
export interface CellParts {
  readonly name: string;
  /** `--cell.address` */
  readonly addresses: readonly string[];
  /** `--cell.initial` */
  readonly initial: readonly [string, ...string[]];
  /** The table is in the database or in a file. `read` rejects with AppError that names the path. */
  readonly table:
    | { readonly store: RuleStore; readonly copy?: LocalCopy | undefined }
    | { readonly path: string; readonly read: () => Promise<string> };
  /** The store of the alertmanager must have been built with it. */
  readonly rows: CellRows;
  /** Connects to a replica of another cell. */
  readonly dial: (address: HostPort) => RpcLink;
  /** Returns the IP addresses of a host. Rejects if the lookup fails. */
  readonly resolve: (host: string) => Promise<readonly string[]>;
  /** Records what forwarded requests change. */
  readonly trail?: AuditTrail | undefined;
}
