/** One integration reaches several channels, because a template chooses the channel from the alerts. */
import type { NotifyRequest } from '@tocsin/contracts';
import { buildMessage } from '@tocsin/receivers';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const refusal = { status: 'retry', reason: 'serverError', error: 'out of order', statusCode: 503 } as const;
const TEAMS = ['db', 'net', 'web'];
const BY_TEAM = '#{{ or .CommonLabels.team "monitoring" }}';
const storm_digest = { messages_per_minute: 2 };

const slack = (channel: string, more = {}): object => ({
  slack_configs: [{ api_url: 'http://slack.test', channel, ...more }],
});

async function started(receiver: object, route: object = {}): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf({
      route: { group_by: ['instance'], group_interval: '5m', ...route },
      more: { receivers: [{ name: 'team', ...receiver }], templates: ['*.tmpl'] },
    }),
    readTemplates: () =>
      Promise.resolve([
        {
          name: 'a.tmpl',
          text: ['channel', 'wechat.default.to_user']
            .map((name) => `{{ define "${name}" }}${BY_TEAM}{{ end }}`)
            .join(''),
        },
      ]),
    readSecret: () => Promise.resolve(BY_TEAM),
  });
  await alertmanager.start();
  return alertmanager;
}

/** Each alert is a group. */
const post = (alertmanager: TestAlertmanager, teams: readonly string[], count = 15): Promise<void> =>
  alertmanager.post(
    ...Array.from({ length: count }, (_, at) =>
      teams.map((team) => ({
        labels: { alertname: 'Down', instance: `${team}-${at}`, team },
        annotations: { team },
        endsAt: alertmanager.time(HOUR),
      })),
    ).flat(),
  );

const teamsIn = ({ alerts }: NotifyRequest): readonly string[] =>
  alerts.map(({ labels }) => labels.find(({ name }) => name === 'team')?.value ?? '');

/** Returns the requests that were delivered in a storm, or after an outage. */
async function delivered(when: string, receiver: object, route?: object): Promise<readonly NotifyRequest[]> {
  const isStorm = when === 'in a storm';
  const alertmanager = await started(isStorm ? { storm_digest, ...receiver } : receiver, route);
  const { only } = alertmanager;
  if (!isStorm) only.answer = () => refusal;
  await post(alertmanager, TEAMS);
  await alertmanager.run(30 * SECOND);
  if (!isStorm) only.requests.length = 0;
  only.answer = () => ({});
  await alertmanager.run(MINUTE);
  const requests = only.requests.map(({ request }) => request);
  expect(requests.flatMap(teamsIn)).toHaveLength(45);
  return requests;
}

/** Asks the code that sends to Slack. */
async function channelOf(channel: string, request: NotifyRequest): Promise<string> {
  const settings = JSON.stringify({ api_url: 'http://slack.test', channel, text: '' });
  const { text } = await buildMessage('slack', settings, request, undefined);
  return (JSON.parse(text) as { channel: string }).channel;
}

describe.each(['in a storm', 'after an outage'])('%s', (when) => {
  const mail = { to: 'ops@x.test', from: 'am@x.test', smarthost: 'mail.test:25' };
  const contactPoint = (type: string, settings: object): object => ({
    grafana_managed_receiver_configs: [{ type, settings }],
  });

  it.each<[string, object, object?]>([
    ['a label', slack(BY_TEAM)],
    ['an annotation', slack('#{{ .CommonAnnotations.team }}')],
    ['the first alert', slack('#{{ (index .Alerts 0).Labels.team }}')],
    ['a mention in the text', slack('#all', { text: '<!subteam^{{ .CommonLabels.team }}> Look!' })],
    ['a mention in the pretext', slack('#all', { pretext: 'For @{{ or .CommonLabels.team "nobody" }}' })],
    ['a template file', slack('{{ template "channel" . }}')],
    ['a label of the route', slack('{{ .RouteLabels.channel }}'), { labels: { channel: BY_TEAM } }],
    ['a mail header', { email_configs: [{ ...mail, headers: { cC: '{{ .CommonLabels.team }}@x.test' } }] }],
    ['a redefined default', { wechat_configs: [{ api_secret: 'secret', corp_id: 'corp' }] }],
    ['a secret file', { pushover_configs: [{ token: 'token', user_key_file: 'key' }] }],
    ['a URL of Grafana', contactPoint('teams', { url: 'http://teams.test/{{ .CommonLabels.team }}' })],
    [
      'a mention in Grafana',
      contactPoint('slack', { url: 'http://slack.test', mentionGroups: '{{ .CommonLabels.team }}' }),
    ],
  ])('each team gets its own digest if %s chooses the destination', async (_, receiver, route) => {
    const requests = await delivered(when, receiver, route);
    const digests = requests.map(teamsIn).filter(({ length }) => length > 1);
    expect(digests.map((teams) => [...new Set(teams)].join()).toSorted()).toEqual(TEAMS);
  });

  it.each<[string, (team: string) => string]>([
    [
      '{{ if eq .CommonLabels.team "db" "net" }}#infra{{ else }}#other{{ end }}',
      (team) => (team === 'web' ? '#other' : '#infra'),
    ],
    ['{{ if gt (len .Alerts) 5 }}#crisis{{ else }}#alerts{{ end }}', () => '#alerts'],
    ['{{ range .Alerts }}#{{ .Labels.team }}{{ end }}', (team) => `#${team}`],
  ])('no digest goes elsewhere than its notifications with the channel %s', async (channel, expected) => {
    for (const request of await delivered(when, slack(channel)))
      for (const team of teamsIn(request)) expect(await channelOf(channel, request)).toBe(expected(team));
  });

  it('teams share a digest if only the rest of their texts differs', async () => {
    const text = '<!here> {{ .CommonLabels.team }}, write to ops@{{ .CommonLabels.team }}.test';
    const requests = await delivered(when, slack('#all', { text }));
    expect(requests.some((request) => new Set(teamsIn(request)).size === TEAMS.length)).toBe(true);
  });

  it('teams share a digest if the template chooses the same channel for them', async () => {
    const requests = await delivered(when, slack('#{{ .CommonLabels.alertname }}'));
    expect(requests.map(teamsIn).filter(({ length }) => length > 1)).toHaveLength(1);
  });
});

it('sends a digest to the shift that works in the time zone of its alerts', async () => {
  const channel = '#{{ if lt (index .Alerts 0).StartsAt.Hour 12 }}early{{ else }}late{{ end }}';
  const alertmanager = await started({ storm_digest, ...slack(channel) });
  const starts = { early: '2020-01-01T08:00:00Z', late: '2020-01-01T16:00:00+08:00' };
  await alertmanager.post(
    ...Object.entries(starts).flatMap(([team, startsAt]) =>
      Array.from({ length: 10 }, (_, at) => ({
        labels: { alertname: 'Down', instance: `${team}-${at}`, team },
        startsAt,
        endsAt: alertmanager.time(HOUR),
      })),
    ),
  );
  await alertmanager.run(2 * MINUTE);
  const requests = alertmanager.only.requests.map(({ request }) => request);
  expect(requests.flatMap(teamsIn)).toHaveLength(20);
  for (const request of requests)
    expect([...new Set(teamsIn(request))]).toEqual([(await channelOf(channel, request)).slice(1)]);
});

it('does not hold back the only message for a channel while another channel has a storm', async () => {
  const alertmanager = await started({ storm_digest, ...slack(BY_TEAM) });
  await post(alertmanager, ['db']);
  await alertmanager.run(SECOND);
  await post(alertmanager, ['web'], 1);
  await alertmanager.run(11 * SECOND);
  expect(alertmanager.only.requests.flatMap(({ request }) => teamsIn(request))).toEqual(['db', 'db', 'web']);
});

it.each([
  ['fails', () => refusal],
  ['hangs', () => new Promise<never>(() => undefined)],
])('notifies a team while the webhook of another team %s for hundreds of groups', async (_, answer) => {
  const alertmanager = await started({ webhook_configs: [{ url: 'http://{{ .CommonLabels.team }}.test' }] });
  alertmanager.only.answer = (request) => (teamsIn(request).includes('db') ? answer() : {});
  await post(alertmanager, ['db'], 200);
  await alertmanager.run(15 * SECOND);
  await post(alertmanager, ['web'], 5);
  await alertmanager.run(30 * SECOND);
  expect(alertmanager.decisions('delivered')).toHaveLength(5);
});

it('notifies every channel with --notifications.once if equal settings lead to different channels', async () => {
  const alertmanager = new TestAlertmanager({
    turn,
    settings: { isNotifyingOnce: true },
    configuration: configurationOf({
      routes: [{ receiver: 'team', continue: true }, { receiver: 'lead' }],
      more: { receivers: ['team', 'lead'].map((name) => ({ name, ...slack('#{{ .Receiver }}') })) },
    }),
  });
  await alertmanager.start();
  await post(alertmanager, ['db'], 1);
  await alertmanager.run(MINUTE);
  const channels = alertmanager.only.requests.map(({ request }) => channelOf('#{{ .Receiver }}', request));
  expect(await Promise.all(channels)).toEqual(['#team', '#lead']);
});

it('resends a part of a dead letter to the channel of the whole message', async () => {
  const alertmanager = await started(slack(BY_TEAM), { group_by: ['alertname'], group_interval: '1m' });
  const { only } = alertmanager;
  await post(alertmanager, ['db'], 1);
  await alertmanager.run(30 * SECOND);
  only.answer = () => ({ status: 'failed', reason: 'clientError', error: 'archived' });
  await alertmanager.post({
    labels: { alertname: 'Down', instance: 'web-0', team: 'web' },
    endsAt: alertmanager.time(MINUTE),
  });
  await alertmanager.run(5 * MINUTE);
  only.answer = () => ({});
  const [letter] = (await alertmanager.request('GET', '/api/v2/tocsin/deadletters')).body as { id: string }[];
  await alertmanager.request('POST', '/api/v2/tocsin/deadletters/resend', { id: letter?.id });
  const sent = only.requests.map(async ({ request }) => [
    teamsIn(request),
    await channelOf(BY_TEAM, request),
  ]);
  expect(await Promise.all(sent)).toEqual([
    [['db'], '#db'],
    [['db', 'web'], '#monitoring'],
    [['web'], '#monitoring'],
  ]);
});
