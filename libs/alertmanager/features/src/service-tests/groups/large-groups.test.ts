/** The flush of a large group runs in slices, between which other things happen. */
import { expect, it, vi } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const COUNT = 4_500;

/** The group is due in 10 seconds. */
async function withLargeGroup(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf() });
  await alertmanager.start();
  const endsAt = alertmanager.time(HOUR);
  await alertmanager.post(
    ...Array.from({ length: COUNT }, (_, at) => ({
      labels: { alertname: 'Large', instance: `a${at}` },
      endsAt,
    })),
  );
  return alertmanager;
}

const sizesOf = ({ notified }: TestAlertmanager): readonly number[] =>
  notified.map(({ firing }) => firing.length);

it('notifies a small group while the flush of a large one is still being prepared', async () => {
  const alertmanager = await withLargeGroup();
  await alertmanager.post({ labels: { alertname: 'Small' } });
  await alertmanager.run(20 * SECOND);
  expect(sizesOf(alertmanager)).toEqual([1, COUNT]);
});

it('never goes through a large group twice in one pass of the event loop', async () => {
  const alertmanager = await withLargeGroup();
  const { calls } = vi.spyOn(alertmanager.service.tenantOf('').log.silences, 'mutedBy').mock;
  let [before, most] = [0, 0];
  const isNotified = (): boolean => {
    most = Math.max(most, calls.length - before);
    before = calls.length;
    return alertmanager.notified.length > 0;
  };
  expect(await alertmanager.world.runUntil(isNotified, MINUTE)).toBe(true);
  expect(most).toBeGreaterThanOrEqual(COUNT);
  expect(most).toBeLessThan(2 * COUNT);
});

it('notifies a large group once if a reload comes right before the decision', async () => {
  const alertmanager = await withLargeGroup();
  const tenant = alertmanager.service.tenantOf('');
  const { calls } = vi.spyOn(tenant.log.silences, 'mutedBy').mock;
  // The alerts are read for the preparation, at the start of the flush, and in the turn of this replica.
  expect(await alertmanager.world.runUntil(() => calls.length >= 3 * COUNT, MINUTE)).toBe(true);
  expect(sizesOf(alertmanager)).toEqual([]);
  tenant.reload(tenant.configuration);
  await alertmanager.run(MINUTE);
  expect(sizesOf(alertmanager)).toEqual([COUNT]);
});

it.each([
  [
    'sorted',
    (alertmanager: TestAlertmanager) =>
      alertmanager.service.tenantOf('').dispatcher.groups[0]?.order?.unsorted !== COUNT,
  ],
  ['muted', (alertmanager: TestAlertmanager) => alertmanager.events.at(-1)?.decision.type === 'flush-due'],
])('notifies a large group once and on time if a reload comes while it is being %s', async (_, hasBegun) => {
  const alertmanager = await withLargeGroup();
  expect(await alertmanager.world.runUntil(() => hasBegun(alertmanager), MINUTE)).toBe(true);
  const tenant = alertmanager.service.tenantOf('');
  expect(sizesOf(alertmanager)).toEqual([]);
  tenant.reload(tenant.configuration);
  await alertmanager.run(SECOND);
  expect(sizesOf(alertmanager)).toEqual([COUNT]);
  await alertmanager.run(MINUTE);
  expect(sizesOf(alertmanager)).toEqual([COUNT]);
});
