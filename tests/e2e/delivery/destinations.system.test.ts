/** Debian's Alertmanager and Tocsin get the same configuration and alerts. The same people must get each alert. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';
import { describe, expect, it } from 'vitest';
import { foreignStage } from '../support/foreign.ts';
import { metricOf } from '../support/metrics.ts';
import { freePort, has, HOST, programs, until, type Stage } from '../support/processes.ts';

type Kind = 'theirs' | 'ours';
type Labels = Readonly<Record<string, string>>;

/** Starts one of the two programs, posts the alerts, and returns its address. Each alert name is a group. */
async function startFiring(
  stage: Stage,
  kind: Kind,
  receiver: object,
  alerts: readonly Labels[],
): Promise<string> {
  const route = { receiver: 'teams', group_by: ['alertname'], group_wait: '1s', group_interval: '10s' };
  const configuration = JSON.stringify({ route, receivers: [{ name: 'teams', ...receiver }] });
  const address = `${HOST}:${await freePort()}`;
  const url = `http://${address}${stage.routePrefix}`;
  const args = [
    `--config.file=${stage.file(`${kind}.yml`, configuration)}`,
    `--storage.path=${stage.dir}/${kind}-data`,
    `--web.listen-address=${address}`,
    `--web.route-prefix=${stage.routePrefix}`,
    '--cluster.listen-address=',
  ];
  if (kind === 'ours') await stage.app(kind, 'alertmanager', args);
  else await stage.run(kind, programs.alertmanager, args, () => fetch(`${url}/-/ready`));
  const answer = await fetch(`${url}/api/v2/alerts`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(alerts.map((labels) => ({ labels }))),
  });
  expect(answer.status).toBe(200);
  return url;
}

/** Remembers who has got which alerts. Their names have the form `Alert7`. */
class Inboxes {
  readonly #recipients: Record<string, readonly string[]> = {};

  add(recipients: readonly string[], message: string): void {
    for (const name of message.match(/Alert\d+/g) ?? [])
      this.#recipients[name] = [...new Set([...(this.#recipients[name] ?? []), ...recipients])];
  }

  /** Resolves with the recipients of each alert. */
  untilAllArrived({ length }: readonly Labels[]): Promise<Readonly<Record<string, readonly string[]>>> {
    const all = this.#recipients;
    return until('all alerts arrive', () => (Object.keys(all).length === length ? all : undefined), 90_000);
  }
}

async function serveMail(stage: Stage, port: number, inboxes: Inboxes): Promise<void> {
  const smtp = new SMTPServer({
    authOptional: true,
    hideSTARTTLS: true,
    disableReverseLookup: true,
    closeTimeout: 100,
    onData: (stream, { envelope: { mailFrom, rcptTo } }, done) =>
      void text(stream).then((mail) => {
        const recipients = rcptTo.map(({ address }) => `${mailFrom && mailFrom.address} to ${address}`);
        inboxes.add(recipients, mail.replaceAll('=\r\n', ''));
        done();
      }),
  });
  smtp.on('error', () => undefined);
  await new Promise<void>((listening) => smtp.listen(port, HOST, listening));
  stage.onEnd(() => new Promise<void>((closed) => smtp.close(closed)));
}

const mailTo = (port: number, addresses: { readonly to: string; readonly from: string }): object => ({
  email_configs: [{ ...addresses, smarthost: `${HOST}:${port}`, require_tls: false }],
});

describe.runIf(has('alertmanager'))('beside the real Alertmanager', () => {
  const TEAM = '{{ or .CommonLabels.team "monitoring" }}';
  const ofThreeTeams = Array.from({ length: 45 }, (_, at) => ({
    alertname: `Alert${at}`,
    severity: 'critical',
    team: `team-${at % 3}`,
  }));

  it('each channel gets the same alerts while Slack accepts three messages a second', async (context) => {
    const stage = await foreignStage(context);
    const channelsOf = async (kind: Kind): Promise<unknown> => {
      const inboxes = new Inboxes();
      const acceptedAt: number[] = [];
      let requests = 0;
      const slack = createServer((request, response) => {
        void text(request).then((body) => {
          requests++;
          const isLimited = Date.now() - (acceptedAt.at(-3) ?? 0) < 1_000;
          // Alertmanager 0.25 tries again only in its next flush, so it would need minutes if the limit stayed.
          if (isLimited && (kind === 'ours' || requests <= ofThreeTeams.length))
            return response.writeHead(429, { 'Retry-After': '1' }).end();
          acceptedAt.push(Date.now());
          inboxes.add([(JSON.parse(body) as { channel: string }).channel], body);
          return response.end('ok');
        });
      });
      const port = await freePort();
      await new Promise<void>((listening) => slack.listen(port, HOST, listening));
      stage.onEnd(() => slack.close().closeAllConnections());
      const slack_configs = [{ api_url: `http://${HOST}:${port}`, channel: `#${TEAM}` }];
      await startFiring(stage, kind, { slack_configs }, ofThreeTeams);
      return inboxes.untilAllArrived(ofThreeTeams);
    };
    const [ours, theirs] = await Promise.all([channelsOf('ours'), channelsOf('theirs')]);
    expect(ours).toEqual(theirs);
  }, 120_000);

  it('each mailbox gets the same alerts after an outage of the mail server', async (context) => {
    const stage = await foreignStage(context);
    const mailboxesOf = async (kind: Kind): Promise<unknown> => {
      const inboxes = new Inboxes();
      const port = await freePort();
      const receiver = mailTo(port, { to: `${TEAM}@x.test`, from: 'am@x.test' });
      const url = await startFiring(stage, kind, receiver, ofThreeTeams);
      const metric =
        kind === 'ours'
          ? 'tocsin_destination_waiting_notifications'
          : 'alertmanager_notification_requests_failed_total';
      await until('the notifications wait', async () => (await metricOf(url, metric)) >= 44 || undefined);
      await serveMail(stage, port, inboxes);
      return inboxes.untilAllArrived(ofThreeTeams);
    };
    const [ours, theirs] = await Promise.all([mailboxesOf('ours'), mailboxesOf('theirs')]);
    expect(ours).toEqual(theirs);
  }, 120_000);

  it('every notation of addresses leads to the same sender and recipients', async (context) => {
    const stage = await foreignStage(context);
    const single = [
      'ops@x.test (Night shift)',
      'ops@x.test(Night, day: "all" <a@x.test>; (really) \\) )',
      'Ops <ops@x.test> (Night shift) (second)',
      'Ops (night, day) <ops@x.test>',
      '"Ops (night): \\"A\\", <B>;" Team <ops@x.test>',
      'J. R. Ölmüller <ops@x.test>',
      '=?utf-8?q?J=C3=B6rg?= =?ISO-8859-1?B?SvZyZw==?= <ops@x.test>',
      '"ops"@x.test',
      '< "o\\ps.night"@ x.test>',
      "o'neil+a/b=c@x.test",
      'Night shift: ops@x.test;',
      '"Night: shift":Ops <ops@x.test> (one); (two)',
    ];
    const lists = [
      ', a@x.test,, b@x.test (B),',
      'Nobody:;, a@x.test',
      'Night: a@x.test (A, B), "C; D" <c@x.test>;, Day: d@x.test;, e@x.test',
    ];
    const alerts = [
      ...single.map((address) => ({ to: address, from: address })),
      ...lists.map((to) => ({ to, from: 'am@x.test' })),
    ].map((labels, at) => ({ alertname: `Alert${at}`, ...labels }));
    const envelopesOf = async (kind: Kind): Promise<unknown> => {
      const [port, inboxes] = [await freePort(), new Inboxes()];
      await serveMail(stage, port, inboxes);
      const receiver = mailTo(port, { to: '{{ .CommonLabels.to }}', from: '{{ .CommonLabels.from }}' });
      await startFiring(stage, kind, receiver, alerts);
      return inboxes.untilAllArrived(alerts);
    };
    const [ours, theirs] = await Promise.all([envelopesOf('ours'), envelopesOf('theirs')]);
    expect(ours).toEqual(theirs);
  }, 120_000);
});
