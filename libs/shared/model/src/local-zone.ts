/**
 * The time zone of the process, which Go calls `Local`. As in Go, it is set once at the start and is the same for all
 * tenants. Tests and the simulator do not set it, so they run in UTC on every machine.
 */
import { isZeroInstant, type Instant } from './instant.ts';

export interface Zone {
  /** The name that `Location` prints. Empty if there is only an offset. */
  readonly name: string;
  /** `seconds` since the Unix epoch. */
  at(seconds: number): ZoneState;
}

export interface ZoneState {
  /** If it is empty, templates show the offset. */
  readonly abbreviation: string;
  /** Seconds east of UTC. */
  readonly offset: number;
}

const UTC_STATE: ZoneState = { abbreviation: 'UTC', offset: 0 };
export const UTC: Zone = { name: 'UTC', at: () => UTC_STATE };

let local = UTC;
/** All alerts of a batch share one instant, and so they share its local form. */
let last: { readonly given: Instant; readonly local: Instant } | undefined;

export const localZone = (): Zone => local;

/** Each thread has to call this, before it reads a configuration. */
export function setLocalZone(zone: Zone): void {
  local = zone;
  last = undefined;
}

/** Returns the same moment, written in local time. The zero time stays as it is, because it means "no time". */
export function inLocalZone(instant: Instant): Instant {
  if (last?.given === instant) return last.local;
  const offsetMinutes = Math.trunc(local.at(instant.seconds).offset / 60);
  if (offsetMinutes === instant.offsetMinutes || isZeroInstant(instant)) return instant;
  last = { given: instant, local: { seconds: instant.seconds, nanos: instant.nanos, offsetMinutes } };
  return last.local;
}
