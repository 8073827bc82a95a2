/** A notification that waits for its destination, as a member of a digest (send-digest.ts). */
import { assert, AppError, type MonoMs, type Span } from '@tocsin/kernel';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import type { Coordination } from './coordination.ts';
import { requestFor, type Draft, type PendingNotification } from './draft.ts';
import type { NotifyDeps } from './notify.ts';
import { adoptDelivery, recordDelivery, recordReached, reportAttempt } from './outcome.ts';
import type { IntegrationSettings } from './receivers-client.ts';
import type { DigestMember } from './send-digest.ts';
import { isAnyoneAbsent } from './turns.ts';

interface Membership {
  /** Number of attempts before the digest. */
  readonly attempts: number;
  readonly coordination: Coordination;
  /** Returns what the digest would say for this notification now, or undefined for nothing. */
  readonly draftNow: () => Draft | undefined;
  /** Resolves with an AppError that names the file if one cannot be read. */
  readonly readSettings: () => Promise<IntegrationSettings | AppError>;
  /** Returns the span of the notification. */
  readonly spanOf: (draft: Draft) => Span;
  /** Releases the lease, unless this replica keeps it while it waits. */
  readonly release: () => void;
  /** `at` is when the alerts in the digest were read. */
  readonly onCovered: (at: MonoMs) => void;
  readonly onLeftOut: () => void;
}

export function digestMember(
  deps: NotifyDeps,
  pending: PendingNotification,
  { attempts, coordination, draftNow, readSettings, spanOf, release, onCovered, onLeftOut }: Membership,
): DigestMember {
  const { integration, receiver } = pending;
  const { clock, figures, meter, receivers } = deps;
  let draft: Draft | undefined;
  let draftedAt: MonoMs = 0;
  let settings: IntegrationSettings | undefined;
  return {
    claim: async () => {
      const read = await readSettings();
      // The notification is sent separately, and fails with the name of the file.
      if (read instanceof AppError) return false;
      settings = read;
      release();
      if (!(await coordination.claim())) return false;
      const due = isAnyoneAbsent(deps) ? draftNow() : undefined;
      if (due !== undefined) {
        const outcome = (await receivers.outcomes(deps.tenant, [due.id])).get(due.id);
        await coordination.catchUp();
        if (outcome !== undefined) adoptDelivery(deps, due, outcome);
      }
      return true;
    },
    request: () => {
      draft = draftNow();
      draftedAt = clock.mono();
      return (
        draft && settings && requestFor(deps, draft, 1, settings.hash, spanOf(draft), { isForDigest: true })
      );
    },
    addressOf: (request) => {
      const addressOf = deps.destinations.addresses.of(settings ?? integration, { withMentions: true });
      return addressOf === undefined ? '' : addressOf(request);
    },
    covered: (outcome, notifications) => {
      assert(draft !== undefined, 'a digest covers what was requested');
      onCovered(draftedAt);
      // Later messages of the group must not modify the digest.
      const own = { ...outcome, receiverData: new Map() };
      const span = spanOf(draft);
      span.set({ 'tocsin.digest.notifications': notifications });
      recordDelivery(deps, draft, own, attempts + 1, span, notifications);
      reportAttempt(deps, draft, {
        outcome,
        attempt: attempts + 1,
        latencyMs: clock.mono() - draftedAt,
        digestOf: notifications,
        span,
      });
    },
    failed: (outcome) => draft && recordReached(deps, draft, outcome),
    release,
    leftOut: () => {
      release();
      onLeftOut();
    },
    barrier: () => coordination.barrier(),
    send: async (digest, links) => {
      const startedAt = clock.mono();
      figures.notification(receiver);
      assert(settings !== undefined, 'a digest is sent after its notifications were claimed');
      const outcome = await receivers.notify(digest, settings, links);
      const isDelivered = outcome.status === 'delivered';
      figures.request(receiver, (clock.mono() - startedAt) / 1000, isDelivered);
      if (isDelivered)
        meter.add(metrics.digested, digest.standsFor?.length ?? 0, { integration: integration.integration });
      return outcome;
    },
  };
}
