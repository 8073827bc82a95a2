/** The flush of a large group runs in slices, between which other things happen. */
import { TestAlertmanager, configurationOf, HOUR, MINUTE, SECOND } from '@tocsin/alertmanager-http/testing';
import { expect, it } from 'vitest';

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

it.each([
  [
    'sorted',
    (alertmanager: TestAlertmanager) =>
      alertmanager.service.tenantOf('').groups[0]?.order?.unsorted !== COUNT,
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
