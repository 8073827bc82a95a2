import { instantOf, LabelSet, type Alert } from '@tocsin/model';
import { expect, it } from 'vitest';
import { flushAlertOf } from '../groups/group-rules.ts';
import { withMissedAlerts } from './missed-alerts.ts';

const endedAt = (at: number): Alert => ({
  labels: LabelSet.fromObject({ end: String(at) }),
  annotations: LabelSet.empty,
  startsAt: instantOf(1),
  updatedAt: instantOf(at),
  endsAt: instantOf(at),
  isTimeout: false,
  generatorUrl: '',
  traceparent: '',
});

// The flush was interrupted at 10 and is due again at 30. Without `send_resolved`, an entry no longer lists ended alerts.
it.each([
  ['is missed if nobody has notified its group since', 5, [false, false]],
  ['is not missed if a peer has, unlike an alert that ends during the new flush', 15, [true, false]],
])('an alert that was collected for a digest %s', (_, loggedAt, areResolved) => {
  const alerts = [20, 40].map((at) => flushAlertOf(endedAt(at), 50));
  const entry = { at: instantOf(loggedAt), firing: [] };
  const shown = withMissedAlerts({ alerts, entry, collectedAt: 10, dueAt: 30, wasDue: () => true });
  expect(shown?.map(({ isResolved }) => isResolved)).toEqual(areResolved);
});
