/**
 * The mechanisms of the core, each with what shows that it has acted. A nightly run names those that never did. Such a
 * mechanism needs either a scenario or its deletion.
 */
import type { Decision } from '@tocsin/model';
import type { Universe } from './world/universe.ts';

type Evidence = (universe: Universe) => boolean;

const decided =
  <Type extends Decision['type']>(
    type: Type,
    isIt: (decision: Extract<Decision, { type: Type }>) => boolean = () => true,
  ): Evidence =>
  ({ processes }) =>
    processes.some(({ events }) =>
      events.some(
        ({ event: { decision } }) =>
          decision.type === type && isIt(decision as Extract<Decision, { type: Type }>),
      ),
    );

/** Metrics only show what has happened since the last start of a replica. */
const counted =
  (name: string, labels: Readonly<Record<string, string>> = {}): Evidence =>
  ({ alertmanagers }) =>
    alertmanagers.some(({ meter }) => meter.value({ name }, labels) > 0);

const waitedBecause = (why: string): Evidence => decided('waited-for-turn', ({ reason }) => reason === why);
const queuedBecause = (why: string): Evidence =>
  decided('waits-for-destination', ({ reason }) => reason === why);
const sentBecause = (why: string): Evidence => decided('delivered', ({ reason }) => reason === why);

const MECHANISMS: Readonly<Record<string, Evidence>> = {
  'waiting for the turn': waitedBecause('position'),
  'taking over early': waitedBecause('earlier-replicas-gone'),
  'waiting for a lease': waitedBecause('lease'),
  'sending when overdue': counted('tocsin_notifications_overdue_total'),
  "staying quiet after a peer's message": decided('deduplicated', ({ entry }) => entry?.isOwn === false),
  'noticing a pause of the main thread': counted('tocsin_cluster_stalls_total', { thread: 'main' }),
  'noticing a pause of the worker': counted('tocsin_cluster_stalls_total', { thread: 'worker' }),
  'exchanging alerts': counted('tocsin_cluster_exchanged_alerts_total', { direction: 'sent' }),
  'postponing a timeout': counted('tocsin_alert_timeouts_postponed_total'),
  'keeping alerts in an outage of a data source': decided(
    'source-outage',
    ({ change }) => change === 'began',
  ),
  retrying: decided('delivered', ({ attempts }) => attempts > 1),
  'giving up until the next flush': decided('gave-up'),
  'keeping a dead letter': decided('dead-letter'),
  'waiting for an unreachable destination': queuedBecause('unreachable'),
  'obeying Retry-After': queuedBecause('paused'),
  'limiting the rate': queuedBecause('rate-limit'),
  'limiting concurrent requests': queuedBecause('busy'),
  'collecting a storm': queuedBecause('storm'),
  'sending a digest': decided('delivered', ({ digestOf }) => digestOf !== undefined),
  reminding: sentBecause('repeat interval elapsed'),
  'reminding after a mute': sentBecause('mute interval ended'),
  'holding a reminder for an acknowledgement': decided(
    'deduplicated',
    ({ acknowledgedBy }) => acknowledgedBy !== undefined,
  ),
  escalating: sentBecause('escalation'),
  'delaying an end': decided('resolve-delayed'),
};

export const MECHANISM_NAMES: readonly string[] = Object.keys(MECHANISMS);

export const mechanismsIn = (universe: Universe): readonly string[] =>
  MECHANISM_NAMES.filter((name) => MECHANISMS[name]?.(universe));
