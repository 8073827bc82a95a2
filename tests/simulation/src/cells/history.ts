/** What happened in a world with cells. This is all that its judge knows. Times are milliseconds since the start. */

export const GROUP_WAIT_MS = 10_000;
export const GROUP_INTERVAL_MS = 60_000;
export const ESCALATE_AFTER_MS = 150_000;
/** Prometheus repeats an alert after this time at the latest, and makes it valid for twice as long. */
export const REPEAT_MS_MAX = 120_000;
/** Requests for the tenants of a failed cell must work again after this time. */
export const FAILOVER_MS = 40_000;

/** One episode of one alert. No alert fires twice. */
export interface Trouble {
  readonly tenant: string;
  /** This is the name of the alert. */
  readonly group: string;
  /** The group and the instance, with a slash between them. */
  readonly name: string;
  readonly isAloneInGroup: boolean;
  readonly escalates: boolean;
  readonly from: number;
  readonly until: number;
  /** The times at which posts with the firing and with the resolved alert were accepted. */
  readonly firingAt: number[];
  readonly resolvedAt: number[];
  /** The times at which these requests of a person were confirmed, all before `from`. */
  readonly silencedAt?: number | undefined;
  readonly unsilencedAt?: number | undefined;
  /** Somebody tries to acknowledge it. */
  readonly isAttended?: boolean;
  acknowledgedAt?: number;
}

export interface Message {
  readonly at: number;
  readonly tenant: string;
  /** `lead` gets the escalations of `team`. */
  readonly to: string;
  /** The cell that sent it. */
  readonly cell: string;
  readonly group: string;
  /** These are names of problems. */
  readonly firing: readonly string[];
  readonly resolved: readonly string[];
}

/** The alerts of a tenant, as the API has listed them between `at` and `answeredAt`. */
interface Listing {
  readonly at: number;
  readonly answeredAt: number;
  readonly tenant: string;
  readonly names: readonly string[];
}

/** A running replica has answered a request with an error, or not in time. */
interface Refusal {
  readonly at: number;
  readonly tenant: string;
  readonly what: string;
}

export interface Failure {
  /** A cell that is `down` is killed or paused. One that is `cut-off` reaches everything but the database. */
  readonly kind: 'down' | 'cut-off' | 'wrong-clock';
  readonly cell: string;
  readonly tenants: readonly string[];
  readonly from: number;
  /** Another cell must serve the tenants by then. */
  servedAt: number;
  /** The cell works again. */
  until: number;
}

/** The table has got a new epoch of a tenant. */
interface Change {
  readonly at: number;
  readonly tenant: string;
  readonly cell: string;
  readonly epoch: number;
  /** When the move began. For a failover, it equals `at`. */
  readonly beganAt: number;
}

export class History {
  readonly troubles: Trouble[] = [];
  readonly messages: Message[] = [];
  readonly listings: Listing[] = [];
  readonly refusals: Refusal[] = [];
  readonly failures: Failure[] = [];
  readonly changes: Change[] = [];
}
