import type { StateStore } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

/** Decides which tenants run in this cluster, if there are several clusters. */
export interface Hosting {
  /** Is called with the names of tenants before they are loaded. Never rejects. */
  place(tenants: readonly Tenant[]): Promise<void>;
  /** A change takes effect with `Tenants.settle`. */
  runs(tenant: Tenant): boolean;
  /** Returns the state of a tenant that comes from another cluster. Undefined if the store of this replica has it. */
  rowsOf(tenant: Tenant): Pick<StateStore, 'load'> | undefined;
  /**
   * Nothing may be sent before this resolves, because the tenants may have left during a pause. They are stopped by
   * then. It never rejects, waits a few seconds at most, and is undefined if there was no pause.
   */
  whenConfirmed(): Promise<void> | undefined;
  /** Whether senders may be repeating their alerts to another cluster. Timeouts are then postponed. */
  mayMissRepeats(): boolean;
}
