/**
 * @module alertmanager-core/notification/notification
 *
 * The life of one notification, which is what one flush of a group sends to one integration. If people are notified
 * twice or not at all, it happens here. So this file describes everything that can happen to it, as a pure function
 * of its state and an event. The service does what each state waits for and reports the result as the next event.
 *
 *   awaiting-turn → (asking-receivers) → awaiting-destination → claiming → sending → done
 *                                          ↕        ↑                         ↓
 *                                       in-digest   └────── backing-off ──────┘
 *
 *   awaiting-turn          not due → done; a replica is absent → asking-receivers; else → awaiting-destination
 *   asking-receivers       delivered → done; else → awaiting-destination
 *   awaiting-destination   admitted → claiming; digest began → in-digest; refused → done
 *   in-digest              covered → done; left out → awaiting-destination
 *   claiming               stalled → claiming; lost → awaiting-turn; must send → sending;
 *                          nothing to send, or no settings → done
 *   sending                delivered, failed → done; retry → backing-off; outdated → claiming
 *   backing-off            over → awaiting-destination; refused → done
 *
 * Invariants
 *  - A request is sent only as the effect of `decide`, and only while this replica holds the lease.
 *    The service reads the notification log and reports `decide` without an await between.
 *  - Every state ends, because each wait of the service has a time limit. The ways back to `claiming` share one
 *    limit (allowance.ts).
 *  - A notification that was not delivered has no `coveredUntil`, so the next flush tries again.
 */
import { assert, backOffMs, type MonoMs } from '@tocsin/kernel';

/** Pauses between attempts (tests/conformance/spec/alertmanager.md 6.3): 500 ms × 1.5ⁿ, each ± 50 %, at most a minute. */
const BACK_OFF_FIRST_MS = 500;
const BACK_OFF_FACTOR = 1.5;
const BACK_OFF_MAX_MS = 60_000;

export interface Notification {
  readonly state: keyof EventOf | 'done';
  /** When the flush began. */
  readonly flushedAt: MonoMs;
  /** When the log and the alerts were last read to decide what to send. */
  readonly decidedAt: MonoMs;
  readonly attempts: number;
  /** Pause before the next attempt, before it is varied by ± 50 %. */
  readonly backOffMs: number;
  /**
   * Set when a notification is done and people know everything that was true at this moment. If it is missing,
   * the next flush tries again.
   */
  readonly coveredUntil: MonoMs | undefined;
}

/** The event that each state waits for. */
export interface EventOf {
  /** Replicas with an earlier turn may notify first. */
  'awaiting-turn': {
    /** The log does not cover it yet. */
    readonly isDue: boolean;
    /** A replica that is unreachable may have sent it without reporting that. */
    readonly isAnyoneAbsent: boolean;
  };
  /** The receivers remember what they have delivered. */
  'asking-receivers': { readonly wasDelivered: boolean };
  /**
   * Circuit breaker, rate limit and `Retry-After` (circuit-breaker.ts). `refused`: not possible during this
   * flush.
   */
  'awaiting-destination': { readonly type: 'admitted' | 'digest-began' } | Refused;
  /** One message replaces all notifications that had to wait, after an outage or in a storm. */
  'in-digest': { readonly type: 'covered'; readonly at: MonoMs } | { readonly type: 'left-out' };
  /**
   * The service reads secret files and makes sure that no other replica is sending. `lost`: another one is, and
   * this one has not tried yet.
   */
  claiming: { readonly type: 'stalled' } | { readonly type: 'lost' } | Decide;
  /** `outdated`: this replica was stalled before the request was sent, and others may have taken over. */
  sending: { readonly type: 'delivered' | 'failed' | 'retry' | 'outdated' };
  'backing-off': { readonly type: 'over' } | Refused;
}

interface Refused {
  readonly type: 'refused';
  /** People still do not know something. */
  readonly isDue: boolean;
}

/** The state of the log and the alerts at the moment in which the request would be sent. */
interface Decide {
  readonly type: 'decide';
  /**
   * `log-end`: the integration sends no resolved alerts, but the log must forget the firing ones
   * (tests/conformance/spec/alertmanager.md 6.3).
   */
  readonly finding: 'send' | 'log-end' | 'nothing';
  /**
   * Set if a secret file cannot be read. After a fault that may pass, such as a slow disk, the notification is
   * retried. Otherwise it fails at once, as in Alertmanager.
   */
  readonly fault?: 'retry' | 'failed' | undefined;
}

/** What the service must do after a step, in this order. */
export type Effect =
  | 'send'
  /** Logs the notification and broadcasts the entry to all other replicas. */
  | 'log-delivery'
  /** Logs what an absent replica has delivered, according to the receivers. */
  | 'log-delivery-of-absent'
  | 'log-end'
  /** Allows other replicas to send. */
  | 'release-lease'
  /** Ends the attempts of this flush. */
  | 'give-up';

interface Step {
  readonly notification: Notification;
  readonly effects: readonly Effect[];
}

export const startNotification = (flushedAt: MonoMs): Notification => ({
  state: 'awaiting-turn',
  flushedAt,
  decidedAt: flushedAt,
  attempts: 0,
  backOffMs: BACK_OFF_FIRST_MS,
  coveredUntil: undefined,
});

type Transitions = {
  readonly [State in keyof EventOf]: (from: Notification, event: EventOf[State], now: MonoMs) => Step;
};

const transitions: Transitions = {
  'awaiting-turn': (from, { isDue, isAnyoneAbsent }) => {
    if (!isDue) return done(from, from.flushedAt);
    return go(from, isAnyoneAbsent ? 'asking-receivers' : 'awaiting-destination');
  },

  'asking-receivers': (from, { wasDelivered }) =>
    wasDelivered ? done(from, from.flushedAt, 'log-delivery-of-absent') : go(from, 'awaiting-destination'),

  'awaiting-destination': (from, event, now) => {
    if (event.type === 'refused') return refused(from, event, now);
    return go(from, event.type === 'admitted' ? 'claiming' : 'in-digest');
  },

  'in-digest': (from, event) =>
    event.type === 'covered' ? done(from, event.at) : go(from, 'awaiting-destination'),

  claiming: (from, event, now) => {
    if (event.type === 'stalled') return go(from, 'claiming', 'release-lease');
    if (event.type === 'lost') return go(from, 'awaiting-turn');
    if (event.finding === 'nothing') return done(from, now);
    if (event.finding === 'log-end') return done(from, now, 'log-end');
    const attempted = { ...from, attempts: from.attempts + 1, decidedAt: now };
    if (event.fault === 'failed') return done(attempted, undefined, 'give-up');
    if (event.fault === 'retry') return go(attempted, 'backing-off', 'release-lease');
    return go(attempted, 'sending', 'send');
  },

  sending: (from, { type }) => {
    if (type === 'delivered') return done(from, from.decidedAt, 'log-delivery');
    if (type === 'failed') return done(from, undefined, 'give-up');
    // The request was never sent, so it does not count as an attempt.
    if (type === 'outdated') return go({ ...from, attempts: from.attempts - 1 }, 'claiming', 'release-lease');
    return go(from, 'backing-off', 'release-lease');
  },

  'backing-off': (from, event, now) => {
    if (event.type === 'refused') return refused(from, event, now);
    const nextMs = backOffMs(from.attempts, BACK_OFF_FIRST_MS, BACK_OFF_MAX_MS, BACK_OFF_FACTOR);
    return go({ ...from, backOffMs: nextMs }, 'awaiting-destination');
  },
};

/** Applies the event that a notification in `state` was waiting for. */
export function step<State extends keyof EventOf>(
  from: Notification,
  state: State,
  event: EventOf[State],
  now: MonoMs,
): Step {
  assert(from.state === state, `a notification that is ${from.state} cannot take an event of ${state}`);
  return transitions[state](from, event, now);
}

const go = (from: Notification, state: keyof EventOf, ...effects: readonly Effect[]): Step => ({
  notification: { ...from, state },
  effects,
});

const done = (from: Notification, coveredUntil: MonoMs | undefined, ...effects: readonly Effect[]): Step => ({
  notification: { ...from, state: 'done', coveredUntil },
  effects,
});

const refused = (from: Notification, { isDue }: Refused, now: MonoMs): Step =>
  isDue ? done(from, undefined, 'give-up') : done(from, now);
