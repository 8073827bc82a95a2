/**
 * Stands in for a Grafana, which tests cannot install. A real Alertmanager, which Grafana embeds, notifies. A scheduler
 * evaluates the rules. The exports have the form of Grafana's, including their single dollar signs.
 */
import { mkdirSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { planCluster, startReplica, webhookConfig, type Replica, type ReplicaPlan } from './cluster.ts';
import { freePort, HOST, type Stage } from './processes.ts';

interface Options {
  readonly token: string;
  readonly prometheusUrl: string;
  /** Grafana itself notifies this URL with `/hook` appended. */
  readonly sinkUrl: string;
  /** The URL of the exported contact point. */
  readonly contactPointUrl: string;
  /** The query of each rule, by its title. The UID is the title in lower case. */
  readonly rules: Readonly<Record<string, string>>;
  /** These rules were created after the export. */
  readonly newerRules: Readonly<Record<string, string>>;
}

const rulesFile = (rules: Options['rules']): object => ({
  apiVersion: 1,
  groups: [
    {
      orgId: 1,
      name: 'shop',
      folder: 'Production',
      interval: '10s',
      rules: Object.entries(rules).map(([title, expr]) => ({
        uid: title.toLowerCase(),
        title,
        condition: 'A',
        data: [
          {
            refId: 'A',
            relativeTimeRange: { from: 600, to: 0 },
            datasourceUid: 'PBFA97CFB590B2093',
            model: { expr, instant: true, refId: 'A' },
          },
        ],
        noDataState: 'NoData',
        execErrState: 'Error',
        labels: { source: '{{ $labels.job }}' },
        isPaused: false,
      })),
    },
  ],
});

function answersOf(
  { prometheusUrl, contactPointUrl, rules }: Options,
  isDecrypted: boolean,
): Record<string, object> {
  const password = isDecrypted ? 'secret' : '[REDACTED]';
  const settings = { url: contactPointUrl, username: 'me', password, title: '{{ template "title" . }}' };
  const policy = {
    receiver: 'team',
    group_by: ['grafana_folder', 'alertname'],
    group_wait: '1s',
    group_interval: '3s',
  };
  const receivers = [{ uid: 'ddk3v1', type: 'webhook', settings, disableResolveMessage: false }];
  const template = '{{ define "title" }}{{ range $alert := .Alerts }}{{ $alert.Status }}{{ end }}{{ end }}';
  return {
    'v1/provisioning/alert-rules/export': rulesFile(rules),
    'v1/provisioning/contact-points/export': {
      apiVersion: 1,
      contactPoints: [{ orgId: 1, name: 'team', receivers }],
    },
    'v1/provisioning/policies/export': { apiVersion: 1, policies: [{ orgId: 1, ...policy }] },
    'v1/provisioning/mute-timings/export': { apiVersion: 1 },
    'v1/provisioning/templates': [{ name: 'title', template, version: '5d1e2f' }],
    datasources: [
      {
        id: 1,
        uid: 'PBFA97CFB590B2093',
        orgId: 1,
        name: 'Prometheus',
        type: 'prometheus',
        typeName: 'Prometheus',
        access: 'proxy',
        url: prometheusUrl,
        user: '',
        database: '',
        basicAuth: false,
        isDefault: true,
        jsonData: { httpMethod: 'POST' },
        readOnly: false,
      },
      {
        id: 2,
        uid: 'P214B5B846CF3925F',
        orgId: 1,
        name: 'Traces',
        type: 'tempo',
        url: 'http://tempo:3200',
        jsonData: {},
      },
    ],
  };
}

export async function startGrafana(
  stage: Stage,
  options: Options,
): Promise<{ readonly url: string; readonly alertmanager: Replica }> {
  const [plan] = await planCluster(['real']);
  const config = stage.file('grafana.yml', webhookConfig(options.sinkUrl));
  const alertmanager = await startReplica(stage, { ...(plan as ReplicaPlan), gossip: 0 }, [], config);
  const [port, scheduler] = [await freePort(), `${HOST}:${await freePort()}`];
  mkdirSync(`${stage.dir}/grafana`);
  stage.file(
    'grafana/rules.json',
    JSON.stringify(rulesFile({ ...options.rules, ...options.newerRules })).replaceAll('$', '$$$$'),
  );
  const sources = { apiVersion: 1, datasources: answersOf(options, true)['datasources'] };
  const targets = `alerting: {alertmanagers: [{static_configs: [{targets: ['${new URL(alertmanager.url).host}']}]}]}`;
  await stage.app('grafana', 'scheduler', [
    `--provisioning.path=${stage.dir}/grafana`,
    `--datasource.file=${stage.file('grafana-sources.json', JSON.stringify(sources))}`,
    `--alertmanager.config-file=${stage.file('grafana-targets.yml', targets)}`,
    `--web.listen-address=${scheduler}`,
    `--storage.path=${stage.dir}/grafana-data`,
  ]);

  const server = createServer((incoming, response) => {
    const {
      url = '',
      method,
      headers: { authorization, ...headers },
    } = incoming;
    if (authorization !== `Bearer ${options.token}`) return void response.writeHead(401).end();
    const answer = answersOf(options, url.includes('decrypt=true'))[url.replaceAll(/^\/api\/|\?.*/g, '')];
    if (answer !== undefined) return void response.end(JSON.stringify(answer));
    const [, path] = url.split('/api/alertmanager/grafana');
    const target = path === undefined ? `http://${scheduler}${url}` : alertmanager.url + path;
    const passed = request(target, { method, headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
    );
    incoming.pipe(passed.on('error', () => response.destroy()));
  }).listen(port, HOST);
  stage.onEnd(() => void server.close());
  return { url: `http://${HOST}:${port}`, alertmanager };
}
