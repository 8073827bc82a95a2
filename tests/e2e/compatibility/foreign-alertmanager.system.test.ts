/** Our scheduler before Debian's Alertmanager, found and spoken to as a prometheus.yml says. */
import { describe, expect, it } from 'vitest';
import { startGauge } from '../support/gauge.ts';
import { freePort, has, HOST, programs, stageOfTest, until, type Running } from '../support/processes.ts';
import { planScheduler, startScheduler } from '../support/services.ts';

interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly generatorURL: string;
}

const PASSWORD = 's3cret';
const PASSWORD_HASH = '$2b$04$JRxZ2D6k6VXfrSucnXXZXujCqJkIuHgba7mwoTMpWqn2iKvMQkKQ6';

describe.skipIf(!has('alertmanager'))('with the real Alertmanager', () => {
  it('delivers alerts with a password, relabelling and valid label names, sends them again after a restart, and resolves them', async (context) => {
    const stage = stageOfTest(context);
    const gauge = await startGauge(stage);
    const port = await freePort();
    const configuration = stage.file(
      'alertmanager.yml',
      'route: {receiver: none}\nreceivers: [{name: none}]\n',
    );
    const web = stage.file('web.yml', `basic_auth_users: {tocsin: ${PASSWORD_HASH}}\n`);
    const headers = { Authorization: `Basic ${Buffer.from(`tocsin:${PASSWORD}`).toString('base64')}` };
    const alerts = async (): Promise<readonly Alert[]> => {
      const answer = await fetch(`http://${HOST}:${port}/am/api/v2/alerts`, { headers });
      if (!answer.ok) throw new Error(await answer.text());
      return (await answer.json()) as readonly Alert[];
    };
    const args = [
      `--config.file=${configuration}`,
      `--web.config.file=${web}`,
      `--storage.path=${stage.dir}/alertmanager`,
      `--web.listen-address=${HOST}:${port}`,
      '--web.route-prefix=/am',
      '--cluster.listen-address=',
    ];
    const startAlertmanager = (): Promise<Running> =>
      stage.run('alertmanager', programs.alertmanager, args, alerts);

    stage.file('password', `${PASSWORD}\n`);
    stage.file('targets.yml', `- targets: ['${HOST}:${port}']\n  labels: {team: infra}\n`);
    const alerting = stage.file(
      'prometheus.yml',
      `global: {scrape_interval: 15s}
alerting:
  alert_relabel_configs:
  - {action: labeldrop, regex: replica}
  alertmanagers:
  - path_prefix: /am
    basic_auth: {username: tocsin, password_file: password}
    file_sd_configs: [{files: ['targets.yml']}]
    relabel_configs:
    - {source_labels: [team], regex: infra, action: keep}
`,
    );
    const rules = stage.file(
      'rules.yml',
      `groups:
- name: switch
  interval: 1s
  rules:
  - alert: SwitchedOn
    expr: test_switch == 1
    labels: {replica: a, team.name: infra}
    annotations: {summary: 'at {{ $value }}'}
`,
    );
    const dataSources = stage.file(
      'datasources.yml',
      `datasources:\n- {name: gauge, type: exposition, url: 'http://${gauge.address}/metrics'}\n`,
    );
    const plan = await planScheduler(stage, 'scheduler', { dataSources, rules: [rules], alertmanagers: [] });
    const [first, scheduler] = await Promise.all([
      startAlertmanager(),
      startScheduler(stage, { ...plan, args: [...plan.args, `--alertmanager.config-file=${alerting}`] }),
    ]);
    gauge.set(1);
    const [alert] = await until('the alert is there', async () => {
      const found = await alerts();
      return found.length > 0 ? found : undefined;
    });
    expect(alert?.labels).toEqual({ alertname: 'SwitchedOn', team_name: 'infra' });
    expect(alert?.annotations).toEqual({ summary: 'at 1' });
    const known = await fetch(`${scheduler.url}/api/v1/ngalert/alertmanagers`);
    expect(await known.json()).toMatchObject({
      data: { activeAlertmanagers: [{ url: `http://${HOST}:${port}/am/api/v2/alerts` }] },
    });

    await first.kill();
    await startAlertmanager();
    await until('the alert is there again', async () => ((await alerts()).length > 0 ? true : undefined));
    gauge.set(0);
    await until('the alert is over', async () => ((await alerts()).length === 0 ? true : undefined));
  });
});
