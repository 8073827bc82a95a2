import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(isLoggingSilences: boolean): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    settings: { isLoggingSilences },
  });
  await alertmanager.start();
  return alertmanager;
}
const posted = (alertmanager: TestAlertmanager, more: object = {}): object => ({
  matchers: [
    { name: 'instance', value: 'a"b', isRegex: false },
    { name: 'team', value: 'db|web', isRegex: true, isEqual: false },
  ],
  startsAt: alertmanager.time(),
  endsAt: alertmanager.time(HOUR),
  createdBy: 'ann',
  comment: 'maintenance',
  ...more,
});
async function idOf(alertmanager: TestAlertmanager, body: object): Promise<string> {
  const answer = await alertmanager.request('POST', '/api/v2/silences', body);
  expect(answer.status).toBe(200);
  return (answer.body as { silenceID: string }).silenceID;
}
const logged = (alertmanager: TestAlertmanager): readonly object[] =>
  alertmanager.logger.lines.filter(({ message }) => message === 'Silence changed').map(({ facts }) => facts);

describe('changes of silences', () => {
  it('are logged with matchers and other fields if that is enabled', async () => {
    const alertmanager = await started(true);
    const [startsAt, endsAt] = [alertmanager.time(), alertmanager.time(HOUR)];
    const id = await idOf(alertmanager, posted(alertmanager));
    const facts = {
      Id: id,
      CreatedBy: 'ann',
      Comment: 'maintenance',
      StartsAt: startsAt,
      EndsAt: endsAt,
      Matchers: '{instance="a\\"b",team!~"db|web"}',
    };
    expect(logged(alertmanager)).toEqual([{ change: 'created', ...facts }]);
    await idOf(alertmanager, posted(alertmanager, { id, startsAt, endsAt, comment: 'longer' }));
    expect(logged(alertmanager)[1]).toEqual({ change: 'updated', ...facts, Comment: 'longer' });
    await alertmanager.request('DELETE', `/api/v2/silence/${id}`);
    expect(logged(alertmanager)[2]).toMatchObject({ change: 'expired', Id: id, EndsAt: alertmanager.time() });
    expect(logged(alertmanager)).toHaveLength(3);
  });

  it('are not logged by default', async () => {
    const alertmanager = await started(false);
    await idOf(alertmanager, posted(alertmanager));
    expect(logged(alertmanager)).toEqual([]);
  });

  it('include the end of a silence that another one replaces', async () => {
    const alertmanager = await started(true);
    const old = await idOf(alertmanager, posted(alertmanager));
    await alertmanager.run(MINUTE);
    const matchers = [{ name: 'instance', value: 'c', isRegex: false }];
    const fresh = await idOf(alertmanager, posted(alertmanager, { id: old, matchers }));
    expect(fresh).not.toBe(old);
    expect(alertmanager.decisions('silence-changed').map(({ silence, change }) => [silence, change])).toEqual(
      [
        [old, 'created'],
        [old, 'expired'],
        [fresh, 'created'],
      ],
    );
    expect(logged(alertmanager).slice(1)).toMatchObject([
      { change: 'expired', Id: old, EndsAt: alertmanager.time() },
      { change: 'created', Id: fresh, StartsAt: alertmanager.time() },
    ]);
  });

  it('survive a restart, and an unknown ID is refused with 404', async () => {
    const alertmanager = await started(false);
    const id = await idOf(alertmanager, posted(alertmanager, { annotations: { ticket: 'OPS-1' } }));
    expect(await alertmanager.request('POST', '/api/v2/silences', posted(alertmanager, { id: 'x' }))).toEqual(
      {
        status: 404,
        body: 'silence not found',
      },
    );
    await alertmanager.restart(MINUTE);
    expect((await alertmanager.request('GET', `/api/v2/silence/${id}`)).body).toMatchObject({
      annotations: { ticket: 'OPS-1' },
      status: { state: 'active' },
    });
  });
});
