import type { StateStore, WallMs } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

/** A stand-in notifies of the alerts that it is given, and does nothing that needs all of them. */
export type TenantRole = 'owner' | 'stand-in';

/** Decides which tenants run in this cluster, if there are several clusters. */
export interface Hosting {
  /** Is called with the names of tenants before they are loaded. Never rejects. */
  place(tenants: readonly Tenant[]): Promise<void>;
  /** Returns undefined if the tenant does not run here. A change takes effect with `Tenants.settle`. */
  roleOf(tenant: Tenant): TenantRole | undefined;
  /** Returns the state with which a stand-in starts. */
  ownersRows(tenant: Tenant): Pick<StateStore, 'load'>;
  /** Returns the time that each other cluster uses now, as far as it is known. */
  otherTimes(): readonly WallMs[];
}
