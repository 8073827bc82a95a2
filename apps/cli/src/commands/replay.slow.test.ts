import { readFileSync } from 'node:fs';
import {
  replayedAlertmanager,
  loadForReplay,
  replay,
  parseEpisodes,
  type Replay,
  type ReplayOptions,
  type ReplayReport,
} from '@tocsin/alertmanager-features';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const OLD = `
route:
  receiver: chat
  group_by: [alertname]
  routes:
    - matchers: [alertname=Watchdog]
      receiver: nobody
    - matchers: [severity=critical]
      receiver: pager
    - matchers: [team=legal]
      receiver: chat
receivers:
  - name: nobody
  - name: chat
    slack_configs:
      - api_url: https://hooks.example.com/chat-secret
        channel: '#alerts'
  - name: pager
    pagerduty_configs:
      - routing_key: pager-secret
`;

/** Times are minutes after Monday, 2 November 2026, 00:00 UTC. */
const time = (minutes: number): string => new Date(Date.UTC(2026, 10, 2) + minutes * 60_000).toISOString();
const episode = (labels: Record<string, string>, from: number, to?: number, more: object = {}): object => ({
  labels,
  startsAt: time(from),
  ...(to === undefined ? {} : { endsAt: time(to) }),
  ...more,
});
const DOWN = { alertname: 'Down', severity: 'critical', instance: 'db-1' };
const SLOW = { alertname: 'Slow', severity: 'warning', team: 'shop' };
const EPISODES = [
  episode({ alertname: 'Watchdog' }, 0),
  episode(DOWN, 180, 200),
  episode(SLOW, 600, 660),
  episode(DOWN, 720, 2_880),
];

interface Given {
  readonly old?: string;
  readonly zone?: string;
  readonly episodes?: readonly object[];
  readonly flags?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
}

const run = (
  changed: string,
  { episodes = EPISODES, files, flags = [], old = OLD, zone = 'UTC' }: Given = {},
): ReturnType<typeof ran> =>
  ran(
    [
      'replay',
      'new.yml',
      '--against',
      'old.yml',
      '--episodes',
      'week.jsonl',
      `--time-zone=${zone}`,
      ...flags,
    ],
    {
      files: {
        'old.yml': old,
        'new.yml': changed,
        'week.jsonl': episodes.map((each) => JSON.stringify(each)).join('\n'),
        ...files,
      },
    },
  );

async function compared(
  changed: string,
  given: Given = {},
): Promise<ReplayReport & { readonly code: number }> {
  const { code, errors, printed } = await run(changed, {
    ...given,
    flags: ['-o', 'json', ...(given.flags ?? [])],
  });
  expect(errors).toEqual([]);
  return { code, ...(JSON.parse(printed.join('')) as ReplayReport) };
}

const withPagerRoute = (options: string, text = OLD): string =>
  text.replace('      receiver: pager\n', `      receiver: pager\n      ${options}\n`);
const KEY = 'routing_key: pager-secret';

describe('tocsin replay finds', () => {
  it('a pager that loses its integrations', async () => {
    const { code, printed } = await run(OLD.replace(/ {4}pagerduty_configs:.*/s, ''));
    expect(code).toBe(3);
    expect(printed.join('\n')).toMatchInlineSnapshot(`
      "Replayed 4 episodes from week.jsonl, 2026-11-02 00:00 to 2026-11-04 01:00 UTC, with old.yml and with new.yml.

      Nobody would be notified any more: 2 episodes
        Alert  Severity  Episodes  Went to            Reason                                Example
        Down   critical  2         pager (pagerduty)  no integration in the receiver pager  instance=db-1

      Messages, before and after
        Receiver  Messages  Interruptions from 22:00 to 08:00 (UTC)
        pager     12 -> 0   3 -> 0
        chat      1         0

      The replay says nothing about 1 route that no recorded alert reached
        Route           Receiver
        {team="legal"}  chat

      The source has no silences or acknowledgements, so the real numbers of messages may be lower.
      Differences: lost, messages."
    `);
  });

  it('that Watchdog inhibits all critical alerts, even if the filter hides Watchdog', async () => {
    const changed = `${OLD}inhibit_rules:\n  - source_matchers: [alertname=Watchdog]\n    target_matchers: [severity=critical]\n`;
    expect(await compared(changed, { flags: ['--filter', 'severity=critical'] })).toMatchObject({
      code: 3,
      episodes: 2,
      lost: [{ alertname: 'Down', episodes: 2, reason: 'inhibited by inhibit_rules[0]' }],
      receivers: [{ receiver: 'pager' }],
      unchecked: [],
    });
  });

  const muted = (days: string): string =>
    `${withPagerRoute('mute_time_intervals: [off]')}time_intervals:\n  - name: 'off'\n    time_intervals: [{ weekdays: [${days}] }]\n`;

  it('a route that is muted all week', async () => {
    expect(await compared(muted('sunday:saturday'))).toMatchObject({
      code: 3,
      lost: [{ alertname: 'Down', episodes: 2, reason: 'muted by the time interval off' }],
    });
  });

  it('what a time interval does on the real dates', async () => {
    expect(await compared(muted('monday'))).toMatchObject({
      lost: [{ episodes: 1 }],
      later: [{ maxMs: 12 * 3_600_000 }],
    });
  });

  it('group_wait: 30h', async () => {
    const episodes = [
      episode(DOWN, 180, 200),
      episode({ ...DOWN, alertname: 'Long' }, 0, 2_880),
      episode({ ...DOWN, alertname: 'Open' }, 2_800),
    ];
    expect(await compared(withPagerRoute('group_wait: 30h'), { episodes })).toMatchObject({
      code: 3,
      lost: [
        {
          alertname: 'Down',
          reason: 'ended before the next message of its group (group_wait: 1d6h, group_interval: 5m)',
        },
      ],
      later: [
        { alertname: 'Long', maxMs: 30 * 3_600_000 - 30_000, isOpenEnded: false },
        { alertname: 'Open', isOpenEnded: true },
      ],
    });
  });

  it('critical alerts that go to a chat, although none is firing now', async () => {
    const changed = OLD.replace('receiver: pager', 'receiver: chat');
    expect(await compared(changed)).toMatchObject({
      code: 3,
      lost: [],
      moved: [
        { alertname: 'Down', episodes: 2, removed: ['pager (pagerduty)'], added: ['chat (slack #alerts)'] },
      ],
    });
    expect(await compared(changed, { episodes: [episode(SLOW, 0, 60)] })).toMatchObject({
      code: 3,
      differences: ['unchecked'],
      unchecked: [{ kind: 'route', subject: '{severity="critical"}' }],
    });
  });

  it('nothing if receivers are only renamed', async () => {
    expect(await compared(OLD.replaceAll(/: (pager|chat)$/gm, ': new-$1'))).toMatchObject({
      code: 0,
      differences: [],
      receivers: [
        { receiver: 'new-pager', renamedFrom: 'pager' },
        { receiver: 'new-chat', renamedFrom: 'chat' },
      ],
      unreachedRoutes: [{ route: '{team="legal"}' }],
    });
  });

  it('a changed route whose alerts all ended too soon for a message', async () => {
    const report = await compared(OLD.replace('pager-secret', 'other'), {
      episodes: [episode(DOWN, 0, 0.1)],
    });
    expect(report).toMatchObject({ code: 3, unchecked: [{ subject: '{severity="critical"}' }] });
  });
});

describe('tocsin replay reports as unchecked', () => {
  const old = `global: { smtp_smarthost: 'mail:25' }
${OLD.replace('receiver: chat\nreceivers', 'receiver: chat\n      mute_time_intervals: [holiday]\nreceivers')}
        description: '{{ template "page" . }}'
time_intervals: [{ name: holiday, time_intervals: [{ months: ['5:6'] }] }, { name: weekend, time_intervals: [{ weekdays: [saturday, sunday] }] }]
inhibit_rules: [{ source_matchers: [alertname=Down], target_matchers: [alertname=Slow], equal: [instance] }]
templates: [old/a.tmpl]
`;
  const template = '{{ define "page" }}{{ template "line" . }}{{ end }}{{ define "line" }}Wake up{{ end }}';
  const episodes = [episode(DOWN, 600, 630), episode({ ...SLOW, instance: 'db-1' }, 610, 620)];
  async function rowsOf(changed: string, newTemplate = template): Promise<readonly string[]> {
    const files = { 'old/a.tmpl': template, 'new/a.tmpl': newTemplate };
    const flags = ['--fail-on=lost,moved,unchecked'];
    const { code, unchecked } = await compared(changed.replace('old/', 'new/'), {
      episodes,
      files,
      flags,
      old,
    });
    expect(code).toBe(unchecked.length === 0 ? 0 : 3);
    return unchecked.map(({ reason, subject }) => `${subject}: ${reason}`);
  }
  const PAGER = '{severity="critical"}';
  const [UNSEEN, UNREACHED, NEVER] = [
    'and the recorded alerts do not show its effect',
    'and no recorded alert reached it',
    'and a replay cannot show its effect',
  ];

  it.each(
    [
      [
        withPagerRoute('mute_time_intervals: [weekend]', old),
        `${PAGER}: mute_time_intervals changes from [] to [weekend], ${UNSEEN}`,
      ],
      [
        old.replace('5:6', '5:7'),
        `{team="legal"}: the times of mute_time_intervals [holiday] change, ${UNREACHED}`,
      ],
      [
        old.replace('[severity=critical', '$&, instance=db-1'),
        `{instance="db-1",severity="critical"}: its matchers were ${PAGER}, ${UNSEEN}`,
      ],
      [
        withPagerRoute('repeat_interval: 100h', old),
        `${PAGER}: repeat_interval changes from 4h to 4d4h, ${UNSEEN}`,
      ],
      [withPagerRoute('continue: true', old), `${PAGER}: continue changes to true, ${UNSEEN}`],
      [
        old.replace(/( {4}- matchers: \[severity.*\n.*\n)(.*\n.*\n.*\n)/, '$2$1'),
        `{team="legal"}: it now comes before ${PAGER}, ${UNREACHED}`,
      ],
      [old.replace('  routes:\n', '$&    - matchers: [a=b]\n'), `{a="b"}: the route is new, ${UNREACHED}`],
      [
        old.replace(/ {4}- matchers: \[alertname=W.*\n.*\n/, ''),
        `{alertname="Watchdog"}: the route was removed, ${UNREACHED}`,
      ],
      [
        old.replace(', equal: [instance]', ''),
        `{alertname="Down"} inhibits {alertname="Slow"}: the rule was {alertname="Down"} inhibits {alertname="Slow"} with equal instance, ${UNSEEN}`,
      ],
      [old.replace(KEY, '$&\n        severity: info'), `pager (pagerduty): severity changes, ${NEVER}`],
      [
        old.replace(KEY, "$&\n        http_config: { proxy_url: 'http://dead:1' }"),
        `pager (pagerduty): http_config.proxy_url changes, ${NEVER}`,
      ],
      [old.replace('"page"', '"missing"'), `pager (pagerduty): description changes, ${NEVER}`],
      [
        old.replace('name: pager', '$&\n    fallback: chat'),
        `${PAGER}: a fallback changes from nobody to chat (slack #alerts), ${UNSEEN}`,
      ],
      [
        old.replace('global: {', '$& resolve_timeout: 1h,'),
        `the configuration: resolve_timeout changes from 5m to 1h, ${NEVER}`,
      ],
    ].map(([changed = '', row]) => ({ changed, row })),
  )('$row', async ({ changed, row }) => {
    expect(await rowsOf(changed)).toEqual([row]);
  });

  it('a template that is used, or whose files are absent', async () => {
    expect(await rowsOf(old, template.replace('Wake up', 'Sleep'))).toEqual([
      `line: its text changes, ${NEVER}`,
    ]);
    expect(await rowsOf(old, `${template}{{ define "__subject" }}a{{ end }}`)).toEqual([
      `__subject: its text changes, ${NEVER}`,
    ]);
    expect(await rowsOf(old.replace('a.tmpl', '$&, gone.tmpl'))).toEqual([
      expect.stringMatching(/^gone.tmpl: .*cannot be compared/),
    ]);
  });

  it('a change that hides behind one that it shows, and an inherited one in a single row', async () => {
    expect(await rowsOf(withPagerRoute('group_wait: 1m\n      repeat_interval: 9h', old))).toEqual([
      `${PAGER}: repeat_interval changes from 4h to 9h, ${UNSEEN}`,
    ]);
    expect(await rowsOf(old.replace('  routes:', '  repeat_interval: 9h\n$&'))).toEqual([
      `the default route, ${PAGER}: repeat_interval changes from 4h to 9h, ${UNSEEN}`,
      `{team="legal"}: repeat_interval changes from 4h to 9h, ${UNREACHED}`,
    ]);
  });

  it('only those settings of a new or removed route that its numbers of messages do not show', async () => {
    const flaps = [0, 15, 30].map((from) => episode(DOWN, 600 + from, 608 + from));
    const child = (more: string): string =>
      withPagerRoute(`routes: [{ matchers: [alertname=Down], resolve_delay: 15m${more} }]`, old);
    const damped = await compared(child(''), { old, episodes: flaps });
    expect(damped).toMatchObject({ differences: ['messages'], receivers: [{ after: { messages: 2 } }] });
    expect((await compared(old, { old: child(''), episodes: flaps })).unchecked).toEqual([]);
    const muted = await compared(child(', mute_time_intervals: [weekend]'), { old, episodes: flaps });
    expect(muted.unchecked).toMatchObject([
      { reason: `mute_time_intervals changes from [] to [weekend], ${UNSEEN}` },
    ]);
    const repeated = child(', repeat_interval: 9h').replace(', resolve_delay: 15m', '');
    const long = await compared(repeated, { old, episodes: [episode(DOWN, 0, 1_200)] });
    expect(long.differences).toEqual(['messages']);
    expect(await rowsOf(repeated)).toEqual([`${PAGER} > {alertname="Down"}: the route is new, ${UNSEEN}`]);
  });

  it('nothing that behaves as before', async () => {
    const changed = old
      .replaceAll('holiday', 'summer')
      .replace("['5:6']", '[june, may], location: UTC')
      .replace('saturday', 'friday')
      .replace('global: {', "$& slack_api_url: 'https://hooks.example.com/chat-secret',")
      .replace(/api_url: https.*\n +/, '')
      .replace('- matchers: [team=legal]', '- match: { team: legal } # The old form.')
      .replace('mail:25', 'unused:25');
    expect(
      await rowsOf(changed, `{{/* a */}}${template.replaceAll(' }}', '}}')}{{ define "unused" }}a{{ end }}`),
    ).toEqual([]);
  });
});

describe('tocsin replay compares destinations', () => {
  const [inFile, inVariable] = [
    OLD.replace(KEY, 'routing_key_file: /run/key'),
    OLD.replace(KEY, 'routing_key: ${KEY}'),
  ];

  it('by the hash of a secret, and never shows it', async () => {
    const report = await compared(OLD.replace('pager-secret', 'other-secret'));
    expect(report.moved).toMatchObject([{ settings: ['routing_key'] }]);
    expect(JSON.stringify(report)).not.toContain('-secret');
    expect(await compared(inFile, { files: { '/run/key': 'pager-secret\n' } })).toMatchObject({ code: 0 });
  });

  it('by the name of a file or variable that is absent', async () => {
    for (const old of [inFile, inVariable]) {
      expect(await compared(old, { old })).toMatchObject({ code: 0 });
      expect((await compared(old.replace(/\/key|\{KEY/, '$&2'), { old })).differences).toContain('moved');
    }
  });

  it('with missing variables in URLs, hosts and numbers', async () => {
    const old = `${OLD.replace('https://hooks.example.com/chat-secret', '${SLACK}')}
    telegram_configs: [{ bot_token: '\${BOT}', chat_id: '\${CHAT}', api_url: 'https://\${HOST}:\${PORT}/x' }]
    email_configs:
      - to: a@b.c
        from: \${FROM}
        smarthost: \${SMTP}
        require_tls: \${TLS}`;
    expect((await compared(old.replace('{SLACK', '{SLACK2'), { old })).moved).toMatchObject([
      { removed: ['chat (slack ${SLACK} #alerts)'], added: ['chat (slack ${SLACK2} #alerts)'] },
    ]);
  });

  it('and reports those that it cannot compare as unchecked', async () => {
    for (const changed of [inFile, inVariable, OLD.replace('pager-secret', '<secret>')])
      expect(await compared(changed)).toMatchObject({
        code: 3,
        differences: ['unchecked'],
        unchecked: [{ kind: 'destination' }],
      });
  });

  it('without the order of mail addresses and the spaces between them', async () => {
    const mailing = (to: string): string =>
      `${OLD}    email_configs: [{ to: '${to}', from: a@b.c, smarthost: 'mail:25' }]`;
    const old = mailing('a@b.c,d@b.c');
    for (const to of ['a@b.c, d@b.c', 'd@b.c ,a@b.c'])
      expect((await compared(mailing(to), { old })).differences).toEqual([]);
    expect((await compared(mailing('a@b.c, e@b.c'), { old })).differences).toContain('moved');
  });

  it('after rendering their templates', async () => {
    const old = OLD.replace('#alerts', '#{{ .CommonLabels.team }}');
    expect((await compared(OLD.replace('#alerts', '#shop'), { old })).moved).toEqual([]);
    expect((await compared(OLD, { old })).moved).toMatchObject([{ removed: ['chat (slack #shop)'] }]);
  });
});

describe('tocsin replay', () => {
  it('begins early, so that alerts that were firing already do not look new', async () => {
    const { receivers } = await compared(OLD, {
      episodes: [episode(DOWN, 0), episode({ alertname: 'Watchdog' }, 120)],
      flags: ['--since=2h'],
    });
    expect(receivers).toEqual([]);
  });

  it('does not count an alert as lost that fires again before its end was sent', async () => {
    const episodes = [episode(DOWN, 0, 6), episode(DOWN, 8, 20)];
    const report = await compared(OLD, { episodes, old: withPagerRoute('group_interval: 1m') });
    expect(report).toMatchObject({
      lost: [],
      receivers: [{ before: { messages: 4 }, after: { messages: 2 } }],
    });
  });

  it('does not count an alert as earlier whose previous message is still open', async () => {
    const episodes = [episode(DOWN, 0, 8), episode(DOWN, 15, 23)];
    const { differences } = await compared(withPagerRoute('resolve_delay: 15m'), { episodes });
    expect(differences).toEqual(['messages']);
  });

  it('counts night-time interruptions in the time zone', async () => {
    const pages = async (zone: string): Promise<unknown> =>
      (await compared(OLD, { episodes: [episode(DOWN, 180, 200)], zone })).receivers[0]?.after;
    expect(await pages('Europe/Berlin')).toMatchObject({ messages: 2, nightInterruptions: 1 });
    expect(await pages('Asia/Tokyo')).toMatchObject({ messages: 2, nightInterruptions: 0 });
  });

  it('escalates, applies recorded acknowledgements and invents none', async () => {
    const changed = OLD.replace(
      'name: pager\n',
      'name: pager\n    fallback: chat\n    escalate_after: 10m\n',
    );
    const acknowledged = [episode(DOWN, 0, 60, { acknowledgedAt: time(5) })];
    expect(await compared(changed, { episodes: acknowledged })).toMatchObject({ moved: [] });
    // Nobody would have known of the alert at that time.
    expect(
      (await compared(withPagerRoute('group_wait: 6m', changed), { episodes: acknowledged })).moved,
    ).toHaveLength(1);
    const { receivers, unchecked } = await compared(changed, { episodes: [episode(DOWN, 0, 60)] });
    expect(unchecked).toEqual([]);
    expect(receivers[0]).toMatchObject({ receiver: 'chat', after: { isUnknown: true } });
  });

  it('applies silences, and saves all that it needs', async () => {
    const silence = {
      id: 's',
      matcherSets: [[{ name: 'team', type: '=', value: 'shop' }]],
      startsAt: time(10),
      endsAt: time(700),
    };
    const recording = { from: time(5), to: time(900), knows: ['silences'], silences: [silence] };
    const episodes = [{ ...episode(DOWN, 0, 30), recording }, episode(SLOW, 600, 660)];
    const { created } = await run(OLD, { episodes, flags: ['--save=saved.jsonl'] });
    const report = await compared(OLD, { episodes });
    expect(report.receivers.map(({ receiver }) => receiver)).toEqual(['pager']);
    expect(await compared(OLD, { files: { 'week.jsonl': created.get('saved.jsonl') ?? '' } })).toEqual(
      report,
    );
    expect((await run(OLD, { flags: ['--save=old.yml'] })).code).toBe(1);
  });

  it('fails only on the chosen differences', async () => {
    const slower = withPagerRoute('group_wait: 1m');
    expect((await run(slower, { flags: ['--fail-on=lost,moved'] })).code).toBe(0);
    expect((await run(slower, { flags: ['--fail-on=later'] })).code).toBe(3);
    expect((await run(slower, { flags: ['--fail-on=late'] })).code).toBe(2);
  });

  it('fails in the documented workflow for late pages and rare heartbeats', async () => {
    const page = readFileSync(new URL('../../../../docs/guides/replay.md', import.meta.url), 'utf8');
    const flags = / {4}--time-zone \S+\s+([^>]*) > report\.md/.exec(page)?.[1]?.split(/\s+/) ?? [
      '--not-found',
    ];
    const night =
      "time_intervals: [{ name: night, time_intervals: [{ times: [{ start_time: '00:00', end_time: '08:00' }] }] }]";
    const old = withPagerRoute('repeat_interval: 5m');
    for (const changed of [
      withPagerRoute('group_wait: 30h', old),
      withPagerRoute('mute_time_intervals: [night]', old) + night,
      withPagerRoute('repeat_interval: 12h'),
    ])
      expect((await run(changed, { old, flags, episodes: [episode(DOWN, 60, 2_000)] })).code).toBe(3);
  });

  it('treats no data and invalid files as errors', async () => {
    const failure = async (given: Given, changed = OLD): Promise<string> => {
      const { code, errors } = await run(changed, given);
      return `${code} ${errors[0]}`;
    };
    expect(await failure({ episodes: [] })).toBe(
      '1 tocsin replay: week.jsonl: expected episodes, found none',
    );
    expect(await failure({ flags: ['--filter=team=x'] })).toMatch(/^1 .*has no matching alert/);
    expect(await failure({ flags: ['--to=2020-01-01T00:00:00Z'] })).toMatch(/^1 .*has no alert/);
    expect(await failure({ episodes: [...EPISODES, { labels: DOWN, startsAt: 5 }] })).toMatch(
      /^1 .*week.jsonl:5: startsAt: expected a time .*, found 5/,
    );
    expect(await failure({ episodes: [episode(DOWN, -1e6, 0)] })).toMatch(/^1 .*at most 400d/);
    expect(await failure({}, 'route: {}')).toMatch(/^1 tocsin replay: new.yml:1/);
  });

  it('refuses misspelt fields and doubtful times, and accepts the alerts of APIs and webhooks', () => {
    const parsed = (more: object): unknown =>
      parseEpisodes(`\n${JSON.stringify(episode(DOWN, 0, 1, more))}`, 'week.jsonl', Date.parse(time(0)));
    expect(() => parsed({ endAt: time(1) })).toThrow(
      /^week.jsonl:2: unknown field: expected one of .*endsAt.*, found "endAt"/,
    );
    for (const startsAt of ['2026-11-01T10:00:00', '2026-11-01'])
      expect(() => parsed({ startsAt })).toThrow(
        /:2: startsAt: expected a time with its zone, .* found "2026-11-01/,
      );
    expect(() => parsed({ endsAt: '2999-01-01T00:00:00Z' })).toThrow(
      /:2: endsAt: expected a time between .* found "2999/,
    );
    const sent = { status: 'firing', generatorURL: '', fingerprint: 'a', receivers: [], updatedAt: time(0) };
    expect(
      parsed({ ...sent, startsAt: '2026-11-02T01:00:00.000+01:00', endsAt: '0001-01-01T00:00:00Z' }),
    ).toMatchObject({
      episodes: [{ startsAt: Date.parse(time(0)), endsAt: undefined }],
    });
  });

  it('writes Markdown in which labels cannot become links or mentions', async () => {
    const episodes = [episode({ ...DOWN, instance: '[x](http://a)|@all<b>' }, 0, 60)];
    const { printed } = await run(OLD.replace('receiver: pager', 'receiver: nobody'), {
      episodes,
      flags: ['--markdown'],
    });
    expect(printed[0]).toBe('### Replay: differences: lost, messages');
    expect(printed.join('\n')).toContain('instance=\\[x\\](http:&#8203;//a)\\|@&#8203;all\\<b\\> |');
  });
});

describe('a replay', () => {
  const replayed = async (
    written: string,
    episodes: readonly object[],
    options: Partial<ReplayOptions> = {},
  ): Promise<Replay> =>
    replay(
      await loadForReplay({ name: 'old.yml', written, readDocument: readYaml }),
      parseEpisodes(episodes.map((each) => JSON.stringify(each)).join('\n'), 'week.jsonl'),
      { alertmanager: replayedAlertmanager, clock: nodeClock(), timers: nodeTimers(), ...options },
    );

  it('lists the messages with their times and episodes', async () => {
    const { messages } = await replayed(OLD, [
      episode(DOWN, 0, 250),
      episode(DOWN, 300, 310, { receivedAt: time(302) }),
    ]);
    expect(
      messages.map(({ at, firing, reason, resolved }) => [
        new Date(at).toISOString(),
        reason,
        firing,
        resolved,
      ]),
    ).toEqual([
      [time(0.5), 'first notification', [0], []],
      [time(245.5), 'repeat interval elapsed', [0], []],
      [time(250.5), 'all alerts resolved', [], [0]],
      [time(302), 'first notification', [1], []],
      [time(312), 'all alerts resolved', [], [1]],
    ]);
  });

  it('obeys the rate limit of a receiver', async () => {
    const episodes = Array.from({ length: 30 }, (_, index) => episode({ alertname: `A${index}` }, 0, 30));
    const { messages } = await replayed(
      OLD.replace('name: chat\n', 'name: chat\n    rate_limit: 2/1m\n'),
      episodes,
    );
    expect(messages.filter(({ at }) => at < Date.parse(time(1)))).toHaveLength(2);
    expect(new Set(messages.flatMap(({ firing }) => firing)).size).toBe(30);
  });

  it('reports its progress, and ends when its budget is spent', async () => {
    const shares: number[] = [];
    await replayed(OLD, EPISODES, { onProgress: (share) => void shares.push(share) });
    expect(shares.at(-1)).toBeGreaterThan(shares[0] ?? 1);
    for (const budget of [{ timeMs: -1 }, { mentions: 1 }])
      await expect(replayed(OLD, EPISODES, { budget })).rejects.toMatchObject({ code: 'limit' });
  });
});
