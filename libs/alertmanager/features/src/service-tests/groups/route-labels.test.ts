/** Notifications contain the labels of their route. The tests run complete alertmanagers in virtual time. */
import { watchTemplateWork } from '@tocsin/templates';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
async function started(labels: Readonly<Record<string, string>>): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf({ route: { labels } }) });
  await alertmanager.start();
  return alertmanager;
}
const down = (
  alertmanager: TestAlertmanager,
  instance: string,
  endsInMs = HOUR,
): { labels: Record<string, string>; endsAt: string } => ({
  labels: { alertname: 'Down', instance },
  endsAt: alertmanager.time(endsInMs),
});
const sentWith = (alertmanager: TestAlertmanager): readonly Readonly<Record<string, string>>[] =>
  alertmanager.only.requests.map(({ request }) =>
    Object.fromEntries(request.routeLabels.map(({ name, value }) => [name, value])),
  );
async function listed(alertmanager: TestAlertmanager): Promise<unknown> {
  const { body } = await alertmanager.request('GET', '/api/v2/alerts/groups');
  return (body as { routeLabels: unknown }[])[0]?.routeLabels;
}

describe('labels of a route', () => {
  it('are rendered for each flush from its alerts, can refer to each other, and have no notification reason', async () => {
    const alertmanager = await started({
      team: 'sre',
      page: '{{ routeLabels "team" }}/{{ .GroupLabels.alertname }}',
      count: '{{ .Alerts.Firing | len }} firing, {{ .Alerts.Resolved | len }} resolved',
      reason: '{{ .NotificationReason }}',
    });
    await alertmanager.post(down(alertmanager, 'a', 30_000), down(alertmanager, 'b'));
    await alertmanager.run(2 * MINUTE);
    const constant = { team: 'sre', page: 'sre/Down', reason: 'unknown' };
    expect(sentWith(alertmanager)).toEqual([
      { ...constant, count: '2 firing, 0 resolved' },
      { ...constant, count: '1 firing, 1 resolved' },
    ]);
  });

  it('are ignored if they are invalid or refer to each other in a cycle, with one warning', async () => {
    const alertmanager = await started({
      good: '{{ .Status }}',
      bad: '{{ .Alerts.Nope }}',
      a: '{{ routeLabels "b" }}',
      b: '{{ routeLabels "a" }}',
    });
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(MINUTE);
    await alertmanager.post(down(alertmanager, 'b'));
    await alertmanager.run(5 * MINUTE);
    expect(sentWith(alertmanager)).toEqual([{ good: 'firing' }, { good: 'firing' }]);
    const warnings = alertmanager.logger.lines.filter(
      ({ level, facts }) => level === 'warn' && 'label' in facts,
    );
    expect(warnings.map(({ facts }) => facts['label'])).toEqual(['bad', 'a', 'b']);
    expect(String(warnings[1]?.facts['err'])).toContain('cycle');
  });

  it('are listed with the current values of the group', async () => {
    const alertmanager = await started({ count: '{{ len .Alerts }}' });
    await alertmanager.post(down(alertmanager, 'a'));
    expect(await listed(alertmanager)).toEqual({ count: '1' });
    expect(await listed(alertmanager)).toEqual({ count: '1' });
    await alertmanager.post(down(alertmanager, 'b'));
    expect(await listed(alertmanager)).toEqual({ count: '2' });
  });

  it('are an empty object if none are configured', async () => {
    const alertmanager = await started({});
    await alertmanager.post(down(alertmanager, 'a'));
    expect(await listed(alertmanager)).toEqual({});
  });
});

it('notifies all groups, with little work for each, if 200 labels of their route are endless', async () => {
  const endless = '{{ range $i := 2000000 }}{{ $x := printf "%d" $i }}{{ end }}';
  const labels = Object.fromEntries(Array.from({ length: 200 }, (_, index) => [`label${index}`, endless]));
  const alertmanager = await started({ first: '{{ .Status }}', ...labels, team: 'sre' });
  const isExcessive = watchTemplateWork(1_500_000);
  await alertmanager.post(
    ...Array.from({ length: 50 }, (_, index) => ({ labels: { alertname: `A${index}` } })),
  );
  await alertmanager.run(MINUTE);
  expect(sentWith(alertmanager)).toEqual(
    Array.from({ length: 50 }, () => ({ first: 'firing', team: 'sre' })),
  );
  expect(isExcessive()).toBe(false);
  const warning = alertmanager.logger.lines.find(({ level, facts }) => level === 'warn' && 'label' in facts);
  expect(String(warning?.facts['err'])).toContain('steps');
});
