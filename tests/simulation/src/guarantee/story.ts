/**
 * What really happened in a world: what senders sent, what faults and people did, and which messages arrived. The
 * checks of the guarantee know nothing else. Times are milliseconds since the start of the run, by a clock that is
 * right.
 */

/** `until` is exclusive. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

export interface Timers {
  readonly groupWaitMs: number;
  readonly groupIntervalMs: number;
  readonly repeatIntervalMs: number;
  readonly peerTimeoutMs: number;
  readonly escalateAfterMs?: number | undefined;
  readonly notifiesAfterMute?: boolean;
  readonly resolveDelayMs?: number | undefined;
}

/** It lasts until its sender states the end, or until the last repeat is no longer valid. Either may be Infinity. */
export interface Episode extends Span {
  readonly statedAt: number;
  readonly timesOutAt: number;
}

/** What a request of a Prometheus server said about one alert. */
export interface Report {
  readonly at: number;
  readonly isFiring: boolean;
  /** The replicas that the request reached. A paused one reads it later. */
  readonly to: readonly string[];
}

export interface Mute extends Span {
  /** Somebody has expired the silence at `until`. It was created for longer. */
  readonly isExpired: boolean;
}

/** An alert that people can be notified of. */
export interface Subject {
  readonly name: string;
  readonly group: string;
  /** Each of these gets the messages of the group. */
  readonly channels: readonly Channel[];
  readonly timers: Timers;
  /** These are sorted and do not overlap. */
  readonly episodes: readonly Episode[];
  /** This is undefined if Tocsin's schedulers send the alert. */
  readonly reports: readonly Report[] | undefined;
  /** All its senders have noticed a change after this time, unless they are blind. */
  readonly detectionMs: number;
  /** In these spans, its data source hides changes. */
  readonly blind: readonly Span[];
  readonly isHeartbeat: boolean;
  /** Silences and mute timings. */
  readonly mutes: readonly Mute[];
  /** The name of the subject that inhibits this one. */
  readonly inhibitedBy: string | undefined;
  readonly acknowledgements: readonly Span[];
}

export interface Channel {
  readonly name: string;
  readonly sendsResolved: boolean;
  /** In a storm, a message about the subject may wait for a digest. */
  readonly hasDigest: boolean;
}

/** The process is down, and starts again at `until`. */
interface Stop extends Span {
  readonly isKilled: boolean;
  readonly losesDisk: boolean;
}

export interface Process {
  readonly name: string;
  /** In a pause, at least one thread does not run. The worker only talks to the peers. */
  readonly pauses: readonly (Span & { readonly isOnlyWorker: boolean })[];
  readonly stops: readonly Stop[];
}

export interface Replica extends Process {
  /** The replica has at most this position, because earlier ones may have left. */
  readonly position: number;
  readonly isForeign: boolean;
  /** In these spans, the receiver neither takes nor answers the requests of this replica. */
  readonly hangs: readonly Span[];
  /** The flushes that it has announced, with the names of the alerts that it had got. They only add demands. */
  readonly flushes: readonly { readonly at: number; readonly alerts: readonly string[] }[];
}

/** The processes in `left` cannot reach those in `right`, or the other way round. */
export interface Cut extends Span {
  readonly left: readonly string[];
  readonly right: readonly string[];
}

export interface Message {
  readonly at: number;
  readonly answeredAt: number;
  /** The replica that decided to send it, and the process that made the request. */
  readonly by: string;
  readonly via: string;
  readonly channel: string;
  readonly group: string;
  /** These are names of subjects. */
  readonly firing: readonly string[];
  readonly resolved: readonly string[];
  /** A pager opens the incident with this key if something is firing, and closes it otherwise. Chats have none. */
  readonly incident?: string | undefined;
  /** The message says that the team was notified and that nobody acknowledged in time. */
  readonly isEscalation?: boolean;
}

export interface Story {
  readonly lengthMs: number;
  readonly timers: Timers;
  readonly subjects: readonly Subject[];
  readonly replicas: readonly Replica[];
  readonly schedulers: readonly Process[];
  readonly receivers: readonly Process[];
  readonly exchangesAlerts: boolean;
  /** The clocks of two replicas differ by at most this much. */
  readonly skewMs: number;
  readonly cuts: readonly Cut[];
  /** The receiver, or the way to it, does not work. Each span includes the time to notice that it works again. */
  readonly receiverOutages: readonly Span[];
  readonly slowAnswers: readonly (Span & { readonly answerMs: number })[];
  readonly lostAnswers: readonly Span[];
  readonly reloads: readonly Span[];
  /** In the order of their arrival. */
  readonly messages: readonly Message[];
}

/** A check returns the times at which its line was violated, and how. */
export interface Finding {
  readonly at: number;
  readonly what: string;
}

export const mentions = ({ firing, resolved }: Message, { name }: Subject): boolean =>
  firing.includes(name) || resolved.includes(name);

/** Returns the last message up to `at` from which people in the channel know the state of the subject. */
export const lastMention = (
  { messages }: Story,
  subject: Subject,
  channel: string,
  at: number,
): Message | undefined =>
  messages.findLast((each) => each.at <= at && each.channel === channel && mentions(each, subject));

export const isShownFiring = (story: Story, subject: Subject, channel: string, at: number): boolean =>
  lastMention(story, subject, channel, at)?.firing.includes(subject.name) === true;
