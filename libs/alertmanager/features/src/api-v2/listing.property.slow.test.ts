/** Compares listings with a search through all alerts, while alerts change between slices. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE } from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';

interface Shown {
  readonly fingerprint: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly receivers: readonly { readonly name: string }[];
  readonly status: {
    readonly state: string;
    readonly silencedBy: readonly string[];
    readonly inhibitedBy: readonly string[];
  };
}
interface ShownGroup {
  readonly alerts: readonly Shown[];
  readonly labels: Readonly<Record<string, string>>;
  readonly receiver: { readonly name: string };
}

/** More than two slices of a listing. */
const ALERTS = 1_300;

const labelsOf = (n: number): Readonly<Record<string, string>> => ({
  alertname: `Name${n % 13}`,
  instance: `web-${n}`,
  severity: n % 3 === 0 ? 'critical' : 'warning',
  ...(n % 5 === 0 ? { zone: n % 2 === 0 ? 'east' : 'west' } : {}),
});

async function startWorld(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => void setImmediate(resolve)),
    settings: { alertsGcIntervalMs: MINUTE, maintenanceIntervalMs: MINUTE },
    configuration: configurationOf({
      receivers: ['pager', 'chat', 'archive'],
      routes: [
        { matchers: ['severity="critical"'], receiver: 'pager', continue: true },
        { matchers: ['zone=~"e.*"'], receiver: 'chat', group_by: ['zone'], continue: true },
        { matchers: ['alertname!="Name1"'], receiver: 'archive', group_by: ['severity'] },
      ],
      more: {
        inhibit_rules: [
          { source_matchers: ['alertname="Name0"'], target_matchers: ['alertname="Name2"'], equal: ['zone'] },
        ],
      },
    }),
  });
  await alertmanager.start();
  const alerts = Array.from({ length: ALERTS }, (_, n) => ({
    labels: labelsOf(n),
    endsAt: alertmanager.time(HOUR),
  }));
  await alertmanager.post(...alerts);
  await alertmanager.request('POST', '/api/v2/silences', {
    matchers: [{ name: 'instance', value: 'web-[1-4].', isRegex: true, isEqual: true }],
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(HOUR),
    createdBy: 'test',
    comment: '',
  });
  return alertmanager;
}

interface Query {
  readonly filters: readonly (readonly [name: string, type: string, value: string])[];
  readonly receiver: string;
  readonly flags: Readonly<Record<'active' | 'silenced' | 'inhibited', boolean>>;
}

const query: fc.Arbitrary<Query> = fc.record({
  filters: fc.array(
    fc.tuple(
      fc.constantFrom('alertname', 'instance', 'severity', 'zone', 'missing'),
      fc.constantFrom('=', '!=', '=~', '!~'),
      fc.constantFrom('', 'Name7', 'web-77', 'web-7.*', 'critical', 'east', 'east|west', '.+'),
    ),
    { maxLength: 2 },
  ),
  receiver: fc.constantFrom('', 'pager', 'chat|archive', 'nobody'),
  flags: fc.record({ active: fc.boolean(), silenced: fc.boolean(), inhibited: fc.boolean() }),
});

function targetOf({ filters, receiver, flags }: Query): string {
  const pairs = [
    ...filters.map(([name, type, value]) => ['filter', `${name}${type}"${value}"`] as const),
    ...(receiver === '' ? [] : [['receiver', receiver] as const]),
    ...Object.entries(flags).map(([name, flag]) => [name, String(flag)] as const),
  ];
  return pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
}

function matches({ labels }: Shown, { filters }: Query): boolean {
  return filters.every(([name, type, value]) => {
    const text = labels[name] ?? '';
    const isMatch = type.endsWith('~') ? new RegExp(`^(?:${value})$`, 'u').test(text) : text === value;
    return isMatch !== type.startsWith('!');
  });
}
const hasState = ({ status }: Shown, { flags }: Query): boolean =>
  (flags.active || status.state !== 'active') &&
  (flags.silenced || status.silencedBy.length === 0) &&
  (flags.inhibited || status.inhibitedBy.length === 0);
const isReceiver = (name: string, { receiver }: Query): boolean =>
  receiver === '' || new RegExp(`^(?:${receiver})$`, 'u').test(name);

async function get<T>(alertmanager: TestAlertmanager, target: string): Promise<T> {
  const { status, body } = await alertmanager.request('GET', target);
  expect(status).toBe(200);
  return body as T;
}

async function expectSame(alertmanager: TestAlertmanager, asked: Query): Promise<void> {
  const target = targetOf(asked);
  const all = await get<Shown[]>(alertmanager, '/api/v2/alerts');
  const expected = all.filter(
    (alert) =>
      matches(alert, asked) &&
      hasState(alert, asked) &&
      alert.receivers.some(({ name }) => isReceiver(name, asked)),
  );
  expect(await get<Shown[]>(alertmanager, `/api/v2/alerts?${target}`)).toEqual(expected);

  const groups = await get<ShownGroup[]>(alertmanager, '/api/v2/alerts/groups');
  const chosen = groups
    .filter(({ receiver }) => isReceiver(receiver.name, asked))
    .map((group) => ({
      ...group,
      alerts: group.alerts.filter((alert) => matches(alert, asked) && hasState(alert, asked)),
    }))
    .filter(({ alerts }) => alerts.length > 0);
  const receivers = new Map<string, Set<string>>();
  for (const { alerts, receiver } of chosen) {
    for (const { fingerprint } of alerts)
      receivers.set(fingerprint, (receivers.get(fingerprint) ?? new Set()).add(receiver.name));
  }
  const expectedGroups = chosen.map((group) => ({
    ...group,
    alerts: group.alerts.map((alert) => ({
      ...alert,
      receivers: [...(receivers.get(alert.fingerprint) ?? [])].sort().map((name) => ({ name })),
    })),
  }));
  expect(await get<ShownGroup[]>(alertmanager, `/api/v2/alerts/groups?${target}`)).toEqual(expectedGroups);
}

describe('listings of alerts', () => {
  it('show the same alerts as a search through all of them, for any filter', async () => {
    const alertmanager = await startWorld();
    await fc.assert(
      fc.asyncProperty(query, (asked) => expectSame(alertmanager, asked)),
      { numRuns: 60 },
    );
  });

  it('stay correct while alerts arrive, end and are deleted between requests', async () => {
    const alertmanager = await startWorld();
    let next = ALERTS;
    await fc.assert(
      fc.asyncProperty(
        query,
        fc.nat(ALERTS - 1),
        fc.constantFrom('new', 'end', 'forget'),
        async (asked, n, change) => {
          if (change === 'new')
            await alertmanager.post({ labels: labelsOf(next++), endsAt: alertmanager.time(HOUR) });
          else if (change === 'end')
            await alertmanager.post({ labels: labelsOf(n), endsAt: alertmanager.time() });
          else await alertmanager.run(2 * MINUTE);
          await expectSame(alertmanager, asked);
        },
      ),
      { numRuns: 40 },
    );
    const listed = await get<Shown[]>(alertmanager, '/api/v2/alerts');
    const prints = listed.map(({ fingerprint }) => fingerprint);
    expect(prints).toEqual([...new Set(prints)].sort());
  });

  it('show the receivers of the running configuration after a reload', async () => {
    const alertmanager = await startWorld();
    const receiversOf = async (): Promise<readonly string[]> => {
      const listed = await get<Shown[]>(alertmanager, '/api/v2/alerts');
      return [...new Set(listed.flatMap(({ receivers }) => receivers.map(({ name }) => name)))].sort();
    };
    expect(await receiversOf()).toEqual(['archive', 'chat', 'pager', 'team']);
    alertmanager.configuration = configurationOf({ receivers: ['other'], routes: [{ receiver: 'other' }] });
    await alertmanager.settled(alertmanager.service.reload());
    expect(await receiversOf()).toEqual(['other']);
  });
});
