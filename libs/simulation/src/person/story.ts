/**
 * The true story of a world, and the messages that people got in it. This is all that the model of the person
 * knows. Times are milliseconds since the start of the run, by a clock that is right.
 */

/** `until` is exclusive. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

export interface Problem {
  /** The alert's name, which is also its group. */
  readonly group: string;
  readonly instance: string;
  /** A `rule` is evaluated by Tocsin's scheduler. A `prometheus` sends its alerts by itself. */
  readonly sender: 'rule' | 'prometheus';
  /** These are sorted and do not overlap. */
  readonly episodes: readonly Span[];
}

/** A problem of this group inhibits all others on its instance. */
export const CAUSE = 'Cause';
/** The name of a rule that always fires. A dead man's switch pages people when its messages stop. */
export const HEARTBEAT = 'Watchdog';

/** The problems of this instance never wait for a digest. */
export const CRITICAL = 'host-0';

/** The alerts of these groups have the label `team`. Their people read only the chat channel of that name. */
export const teamOf = (group: string): string | undefined => (/^Storm[0-4]$/.test(group) ? 'db' : undefined);

export interface Timers {
  readonly evaluationMs: number;
  readonly resendMs: number;
  /** Senders set `endsAt` this far ahead. */
  readonly validMs: number;
  readonly groupWaitMs: number;
  readonly groupIntervalMs: number;
  readonly repeatIntervalMs: number;
  readonly peerTimeoutMs: number;
  /** If this is undefined, nothing escalates. */
  readonly escalateAfterMs: number | undefined;
  readonly notifiesAfterMute: boolean;
  /** If this is absent, flaps are not damped. */
  readonly resolveDelayMs?: number | undefined;
  /** If this is set, the chat of the team gets digests during storms. */
  readonly stormPerMinute?: number | undefined;
}

/** A silence names an instance, and a mute timing names a group. */
export interface Mute extends Span {
  readonly kind: 'silence' | 'timing';
  readonly of: string;
  /** Somebody expires the silence at `until`. It was created for longer. */
  readonly isExpired: boolean;
}

export interface Acknowledgement extends Span {
  /** This is the name of a problem (`nameOf`). */
  readonly of: string;
}

interface SourceOutage extends Span {
  /** A source that is `empty` answers, but has lost its series. */
  readonly kind: 'refuses' | 'hangs' | 'empty';
}

interface Partition extends Span {
  /** Otherwise, each request of the Prometheus server reaches only one side. */
  readonly reachesBothSides: boolean;
}

export interface Story {
  readonly lengthMs: number;
  readonly replicas: number;
  readonly timers: Timers;
  readonly problems: readonly Problem[];
  readonly mutes: readonly Mute[];
  readonly acknowledgements: readonly Acknowledgement[];
  /** A process of Tocsin is down. */
  readonly restarts: readonly Span[];
  /** Some replicas cannot reach the others. */
  readonly partitions: readonly Partition[];
  readonly sourceOutages: readonly SourceOutage[];
  /** The Prometheus server sends nothing. */
  readonly senderOutages: readonly Span[];
  /** The services that people use refuse all messages. */
  readonly receiverOutages: readonly Span[];
  /** Somebody resends all dead letters at these times. */
  readonly resends: readonly number[];
  /** The clock of the Prometheus server is ahead by this much. It is negative if the clock is behind. */
  readonly senderSkewMs: number;
  /** By name of a problem: the times at which the Prometheus server reported it as firing to a connected replica. */
  readonly reports: ReadonlyMap<string, readonly number[]>;
}

export interface Message {
  readonly at: number;
  /** `lead` gets the escalations of `team`. `operator` reads warnings about the clock of a sender. */
  readonly to: 'team' | 'lead' | 'heartbeat' | 'operator';
  /** A pager opens the incident with this key if something is firing, and closes it otherwise. Chats have none. */
  readonly incident: string | undefined;
  readonly group: string;
  /** These are names of problems (`nameOf`). */
  readonly firing: readonly string[];
  readonly resolved: readonly string[];
  /** The message says that the team was notified and that nobody acknowledged in time. */
  readonly isEscalation: boolean;
  /** The message says that it is about the past. */
  readonly isReplay: boolean;
  /** Messages that say the same about the same episodes have equal contents. */
  readonly content: string;
}

export const nameOf = ({ group, instance }: Pick<Problem, 'group' | 'instance'>): string =>
  `${group}/${instance}`;
