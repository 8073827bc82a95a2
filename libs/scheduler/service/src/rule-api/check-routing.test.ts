import { decodeGrafanaRule, type GrafanaRule } from '@tocsin/scheduler-evaluation';
import { documentOf, Field, DocumentErrors } from '@tocsin/settings';
import { expect, it } from 'vitest';
import type { AlertmanagerLink } from '../alertmanagers/alertmanager-link.ts';
import { fixedAlertmanagers } from '../alertmanagers/alertmanager-link.ts';
import { schedulerDefaults } from '../settings.ts';
import { checkRouting, checkTenant } from './check-routing.ts';

const rule = (settings: object): GrafanaRule => {
  const data = [{ refId: 'A', datasourceUid: 'd', relativeTimeRange: { from: 60, to: 0 }, model: {} }];
  const body = { uid: 'u', title: 'Disk', condition: 'A', data, notification_settings: settings };
  const field = Field.root(documentOf(body), new DocumentErrors());
  const decoded = decodeGrafanaRule(field, { format: 'provisioning', folderUid: 'f' }, 'rule');
  if (decoded === undefined) throw new Error('no rule');
  return decoded;
};
const check = (settings: object, ...answers: readonly AlertmanagerLink['listRouting'][]): Promise<void> => {
  const links = answers.map((listRouting) => ({ listRouting }) as AlertmanagerLink);
  return checkRouting([rule(settings)], {
    alertmanagers: { ...fixedAlertmanagers([]), links: () => links },
    settings: schedulerDefaults,
  });
};
const knowing =
  (...receivers: readonly string[]): NonNullable<AlertmanagerLink['listRouting']> =>
  () =>
    Promise.resolve({ receivers, policies: ['quiet'], timeIntervals: ['nights'], hasTenants: false });
const failing = (): Promise<never> => Promise.reject(new Error('unreachable'));

it('refuses rules that name an unknown receiver, policy or time interval', async () => {
  await expect(check({ receiver: 'nobody' }, knowing('pager'))).rejects.toThrow(
    'rule "Disk": receiver "nobody" does not exist',
  );
  await expect(check({ policy: 'loud' }, knowing('pager'))).rejects.toThrow(
    'notification policy "loud" does not exist',
  );
  await expect(
    check({ receiver: 'pager', mute_time_intervals: ['nights', 'days'] }, knowing('pager')),
  ).rejects.toThrow('time interval "days" does not exist');
});

it.each(['group_interval', 'repeat_interval'])('refuses a %s of 0', async (name) => {
  await expect(check({ receiver: 'pager', [name]: '0s' })).rejects.toThrow(
    `${name}: expected a duration above 0`,
  );
});

it('accepts what any alertmanager knows, and everything if none of them answers', async () => {
  await check({ receiver: 'new' }, knowing('pager'), knowing('pager', 'new'), failing);
  await check({ policy: 'quiet' }, knowing());
  await check({ receiver: 'nobody' }, failing, undefined);
  await check({ receiver: 'nobody' });
});

it.each([
  [false, 'payments', 'accepted'],
  [true, 'anonymous', 'accepted'],
  [true, 'payments', 'refused'],
])(
  'with hasTenants=%s, a request for %s at a scheduler of the default tenant is %s',
  async (hasTenants, asked, outcome) => {
    const answering = async () => ({ ...(await knowing()('')), hasTenants });
    const links = [failing, answering].map((listRouting) => ({ listRouting }) as unknown as AlertmanagerLink);
    const alertmanagers = { ...fixedAlertmanagers([]), links: () => links };
    const checked = checkTenant(asked, { alertmanagers, settings: schedulerDefaults });
    expect(
      await checked.then(
        () => 'accepted',
        () => 'refused',
      ),
    ).toBe(outcome);
  },
);
