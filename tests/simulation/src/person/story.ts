/** What a world with people is made of. Times are milliseconds since the start of the run, by a clock that is right. */
import type { Message as Arrived, Mute as Muted, Span, Timers as RouteTimers } from '../guarantee/story.ts';

export interface Trouble {
  /** The alert's name, which is also its group. */
  readonly group: string;
  readonly instance: string;
  /** A `rule` is evaluated by Tocsin's scheduler. A `prometheus` sends its alerts by itself. */
  readonly sender: 'rule' | 'prometheus';
  /** These are sorted and do not overlap. */
  readonly episodes: readonly Span[];
  /** Its Prometheus server never states an end. */
  readonly timesOut?: boolean;
}

/** A problem of this group inhibits all others on its instance. */
export const CAUSE = 'Cause';
/** Each sender has an alert of this name. A dead man's switch pages people when its messages stop. */
export const HEARTBEAT = 'Watchdog';
export const HEARTBEAT_TIMERS = { groupIntervalMs: 30_000, repeatIntervalMs: 50_000 } as const;

/** The problems of this instance never wait for a digest. */
export const CRITICAL = 'host-0';

/** The alerts of these groups have the label `team`. Their people read only the chat channel of that name. */
export const teamOf = (group: string): string | undefined => (/^Storm[0-4]$/.test(group) ? 'db' : undefined);

export interface Timers extends RouteTimers {
  /** If this is set, the chat of the team gets digests during storms. */
  readonly stormPerMinute?: number | undefined;
}

/** A silence names an instance, and a mute timing names a group. */
export interface Mute extends Muted {
  readonly kind: 'silence' | 'timing';
  readonly of: string;
}

export interface Acknowledgement extends Span {
  /** This is the name of a problem (`nameOf`). */
  readonly of: string;
}

export interface SourceOutage extends Span {
  /** A source that is `empty` answers, but has lost its series. */
  readonly kind: 'refuses' | 'hangs' | 'empty';
}

export interface Message extends Arrived {
  /** `lead` gets the escalations of `team`. */
  readonly to: 'team' | 'lead' | 'heartbeat';
  /** The message says that it is about the past. */
  readonly isResent: boolean;
  /** Messages that say the same about the same episodes have equal contents. */
  readonly content: string;
}

export const channelOf = (to: Message['to'], isPager: boolean): string =>
  `${to}'s ${isPager ? 'pager' : 'chat'}`;

export const nameOf = ({ group, instance }: Pick<Trouble, 'group' | 'instance'>): string =>
  `${group}/${instance}`;
