/**
 * @module alertmanager-core/notification/idle-flush
 *
 * Nearly all flushes find that people already know everything. The pipeline needs a deadline, a draft, a state machine
 * and a dozen promises to find that out. This module recognises the plain case without them: all alerts fire, none is
 * suppressed, the log lists them for every integration, and no repeat is due.
 *
 * The decision remembers nothing, so no change can be forgotten: each flush reads the alerts, the silences and the log
 * again. It never decides to send. In any doubt, the pipeline runs.
 *
 * Invariant: a skipped flush has the same events and metrics as a full one (`idle-flush.property.slow.test.ts`). Only a
 * tenant with many groups leaves out the events that repeat those of the flush before.
 */
import type { Configuration } from '@tocsin/alertmanager-config';
import type { NflogEntry } from '@tocsin/contracts';
import { SLICE_LENGTH, type WallMs } from '@tocsin/kernel';
import { isResolvedAt, msOf, type AlertHash, type ReceiverRef } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { decide } from './dedup.ts';
import { groupSnapshot } from '../groups/flush-order.ts';
import { leaseKey } from './notification-id.ts';
import { timeMute } from '../muting/mute.ts';
import type { FlushAlert } from '../groups/group-rules.ts';
import type { Inhibitor } from '../muting/inhibit.ts';
import { leadOf } from '../clocks/future-entries.ts';
import type { Group, IdleFlush } from '../groups/group.ts';
import type { PipelineDeps } from '../groups/pipeline.ts';
import { aboutEntry } from './draft.ts';

const NONE: ReadonlySet<AlertHash> = new Set();

/** In a tenant with more groups, the events of idle flushes would displace all others from the event log. */
const RECORDED_GROUPS_MAX = 1_000;
/** Even there, an idle flush is recorded after this time, so that the stored timer and history do not grow old. */
const UNRECORDED_MS = 3_600_000;

/**
 * Finishes a flush that has nothing to do, and returns whether it has recorded events. Returns undefined, and has
 * reported nothing, if the pipeline must run. `groupCount` is the number of groups of the tenant.
 */
export function finishIdleFlush(
  deps: PipelineDeps,
  configuration: Configuration,
  inhibitor: Inhibitor,
  group: Group,
  groupCount: number,
  now: WallMs,
): IdleFlush {
  // Later replicas decide in their turn, when the first one may have changed the log.
  if (deps.cluster.view().position > 0 || group.lastFlushAt === undefined) return undefined;
  if (group.alerts.size === 0 || group.alerts.size > SLICE_LENGTH || isSpecial(deps, group)) return undefined;
  const receiver = configuration.receivers.find(({ name }) => name === group.route.receiver);
  if (receiver === undefined || receiver.fallback !== undefined) return undefined;
  if (deps.cluster.barrier() !== undefined) return undefined;
  if (timeMute(group.route, deps.intervals, now) !== undefined) return undefined;
  const firing = new Set<AlertHash>();
  for (const alert of group.alerts.values()) {
    if (isResolvedAt(alert, now)) return undefined;
    firing.add(alert.labels.hash);
  }
  const covering: NflogEntry[] = [];
  for (const integration of receiver.integrations) {
    const entry = coveringEntry(deps, group, integration, firing, now);
    if (entry === undefined) return undefined;
    covering.push(entry);
  }
  // This costs most, so it comes last.
  for (const { labels } of group.alerts.values()) {
    if (inhibitor.mutes(labels, now) !== undefined) return undefined;
    if (deps.log.silences.mutedBy(labels, labels.fingerprint, now).length > 0) return undefined;
  }
  if (group.mutedBy.length > 0) group.mutedBy = [];
  for (const fingerprint of group.alerts.keys()) deps.onSuppressed(fingerprint, false);
  // This counts the queries, as Alertmanager does for each flush.
  for (const entry of covering) deps.log.entryOf(group.key, entry.receiver);
  if (groupCount > (deps.recordedGroupsMax ?? RECORDED_GROUPS_MAX) && isRecorded(group, covering, now))
    return 'unrecorded';
  record(deps, group, groupSnapshot(group, now), covering);
  return 'recorded';
}

/** Whether a recent flush has recorded the same. */
const isRecorded = ({ idleRecordedAt: at }: Group, entries: readonly NflogEntry[], now: WallMs): boolean =>
  at !== undefined && now < at + UNRECORDED_MS && entries.every((entry) => msOf(entry.at) < at);

/** Whether anything may take part in the flush that this module does not know. */
const isSpecial = (deps: PipelineDeps, group: Group): boolean =>
  deps.tracer.isOn ||
  deps.earlierRoutes !== undefined ||
  group.route.notifyAfterMute === true ||
  !deps.partialDeliveries.isEmpty ||
  deps.hooks.mayAct(group);

/** Returns the log entry of the integration if it leaves nothing to send. */
function coveringEntry(
  deps: PipelineDeps,
  { key, route }: Group,
  { index, integration, sendResolved }: IntegrationConfig,
  firing: ReadonlySet<AlertHash>,
  now: WallMs,
): NflogEntry | undefined {
  const receiver = { groupName: route.receiver, integration, index };
  const entry = deps.log.nflog.get(key, receiver);
  if (entry === undefined || isPeerInvolved(deps, key, receiver)) return undefined;
  const { send } = decide({
    entry,
    firing,
    resolved: NONE,
    sendResolved,
    repeatIntervalMs: route.repeatIntervalMs,
    nowMs: now + leadOf(entry, deps.clock.wall()),
  });
  return send ? undefined : entry;
}

/** Whether a peer is sending to the integration, or has failed to. */
function isPeerInvolved({ cluster, tenant }: PipelineDeps, groupKey: string, receiver: ReceiverRef): boolean {
  const { members } = cluster.view();
  if (members.length <= 1) return false;
  const lease = leaseKey(tenant, groupKey, receiver);
  return (
    cluster.leases.holderOf(lease) !== undefined ||
    members.some(({ name }) => cluster.leases.failureOf(name, lease) !== undefined)
  );
}

function record(
  deps: PipelineDeps,
  group: Group,
  alerts: readonly FlushAlert[],
  entries: readonly NflogEntry[],
): void {
  const { key: groupKey, route } = group;
  const routeId = route.id;
  const firing = alerts.map(({ alert }) => alert.labels.hash);
  deps.emit(deps.tenant, {
    type: 'flush-due',
    groupKey,
    routeId,
    flush: group.flushes + 1,
    alerts: alerts.map(({ alert }) => alert.labels.fingerprint),
  });
  for (const entry of entries) {
    deps.emit(deps.tenant, {
      type: 'deduplicated',
      receiver: entry.receiver,
      groupKey,
      routeId,
      reason: 'none',
      firing,
      resolved: [],
      entry: aboutEntry(deps, entry),
    });
  }
}
