/**
 * @module receivers/settings-warnings
 *
 * Finds settings with which notifications would fail or look different, when the configuration is loaded: a template
 * that does not exist, or addresses that are none. The integration builds its messages for a few sample alerts with the
 * code that also sends, but nothing leaves this process.
 *
 * These are warnings, because Alertmanager loads such configurations, too. What depends on the data of alerts is not
 * reported, since real alerts may have labels that the samples do not have.
 */
import { emptyNotifyRequest, type Label, type NotifiedAlert, type NotifyRequest } from '@tocsin/contracts';
import { onAppError, orUndefined } from '@tocsin/kernel';
import type { JsonValue } from '@tocsin/settings';
import { encodeUtf8 } from '@tocsin/wire';
import { isTextRow, type SettingRows } from './settings/setting-rows.ts';
import type { Integration, ReadDeps, SendContext } from './integration.ts';
import { NO_MAIL_SERVER } from './integrations/grafana/email/email.ts';
import { integrations } from './integrations.ts';

/** How many verdicts are remembered. */
const VERDICTS_MAX = 1_000;

type SettingsWarnings = (
  integration: string,
  settingsJson: string,
  sendResolved: boolean,
) => Promise<readonly string[]>;

interface WarningDeps extends ReadDeps {
  /** Whether the receivers have a mail server for contact points of Grafana. True if that is not known. */
  readonly hasMailServer?: boolean;
}

/**
 * The settings must not name files. The returned function remembers
 * its verdicts, because thousands of receivers often have the same templates.
 */
export function settingsWarnings({ hasMailServer = true, ...deps }: WarningDeps): SettingsWarnings {
  const context = hasMailServer ? NOWHERE : { ...NOWHERE, mailServer: undefined };
  const verdicts = new Map<string, Promise<readonly string[]>>();
  return (integration, settingsJson, sendResolved) => {
    const definition = integrations.get(integration);
    // The service behind this one has settings that only it knows.
    if (definition === undefined || integration === 'grpc') return Promise.resolve([]);
    const settings = JSON.parse(settingsJson) as Settings;
    const key = `${integration} ${sendResolved} ${judgedPart(definition.schema.settings, settings)}`;
    const known = verdicts.get(key);
    if (known !== undefined) return known;
    const requests = sendResolved ? SAMPLES : SAMPLES.filter(hasOnlyFiring);
    // `settingsError` reports invalid settings.
    const sender = orUndefined(() => definition.read(settingsJson, deps));
    const verdict =
      sender === undefined ? Promise.resolve([]) : judge(sender, settings, { requests, context });
    if (verdicts.size >= VERDICTS_MAX) verdicts.clear();
    verdicts.set(key, verdict);
    return verdict;
  };
}

type Settings = Readonly<Record<string, JsonValue>>;

/** Leaves out names, URLs and secrets, with which nothing can be wrong after the settings have been read. */
function judgedPart(rows: SettingRows, settings: Settings): string {
  const parts = Object.entries(settings).map(([name, value]) => {
    const json = JSON.stringify(value);
    const row = rows[name];
    const isFree =
      row !== undefined && isTextRow(row) && row.words === undefined && row.accepts === undefined;
    if (json.includes('{{') || !(isFree || name === 'http_config')) return `${name} ${json}`;
    // Addresses with the same punctuation are equally valid.
    return `${name} ${row?.type === 'mailboxes' ? json.replace(/\w+/g, 'x') : value === ''}`;
  });
  return parts.join('\n');
}

async function judge(
  sender: Integration,
  settings: Settings,
  { context, requests }: { readonly requests: readonly NotifyRequest[]; readonly context: SendContext },
): Promise<readonly string[]> {
  const errors = new Set<string>();
  for (const request of requests) {
    const failed = onAppError(({ message }) => ({ templateFailures: [message] }));
    const { templateFailures = [] } = await sender.notify(request, context).catch(failed);
    for (const error of templateFailures) errors.add(error);
  }
  return [...errors].filter((error) => !dependsOnAlerts(error, settings));
}

/** Most problems that do not depend on alerts begin with the name of the setting. */
function dependsOnAlerts(error: string, settings: Settings): boolean {
  if (error.startsWith('failed to template ') || error === NO_MAIL_SERVER) return false;
  const [name = ''] = /^\w+/.exec(error) ?? [];
  return !Object.hasOwn(settings, name) || JSON.stringify(settings[name]).includes('{{');
}

const NOON = 1_767_268_800;
const labelsOf = (labels: Readonly<Record<string, string>>): readonly Label[] =>
  Object.entries(labels).map(([name, value]) => ({ name, value }));

const alertAt = (instance: string, isResolved: boolean): NotifiedAlert => ({
  labels: labelsOf({
    alertname: 'SampleAlert',
    cluster: 'sample',
    instance: `${instance}.example.com:9100`,
    job: 'node',
    namespace: 'sample',
    severity: 'critical',
  }),
  annotations: labelsOf({
    description: `A sample alert about ${instance}`,
    runbook_url: 'https://example.com/runbook',
    summary: `Sample alert of ${instance}`,
  }),
  startsAt: { seconds: NOON - 600, nanos: 0 },
  endsAt: isResolved ? { seconds: NOON - 60, nanos: 0 } : undefined,
  generatorUrl: 'https://prometheus.example.com/graph',
});

const sampleOf = (alerts: readonly NotifiedAlert[]): NotifyRequest => ({
  ...emptyNotifyRequest,
  receiver: { groupName: 'sample', integration: 'sample', index: 0 },
  groupKey: '{}:{alertname="SampleAlert"}',
  groupLabels: labelsOf({ alertname: 'SampleAlert' }),
  alerts,
  reason: 'first notification',
  externalUrl: 'https://alertmanager.example.com',
  attempt: 1,
});

const SAMPLES: readonly NotifyRequest[] = [
  sampleOf([alertAt('server-1', false)]),
  sampleOf([alertAt('server-1', false), alertAt('server-2', false)]),
  sampleOf([alertAt('server-1', true)]),
];
const hasOnlyFiring = ({ alerts }: NotifyRequest): boolean =>
  alerts.every(({ endsAt }) => endsAt === undefined);

/** Contains what services answer before they accept a message: a token, a list of issues, AWS credentials. */
const ACCEPTED = encodeUtf8(
  JSON.stringify({
    access_token: 'sample',
    issues: [],
    AccessKeyId: 'sample',
    SecretAccessKey: 'sample',
    Token: 'sample',
  }),
);

/** Accepts every message and sends none. */
export const NOWHERE: SendContext = {
  clock: { wall: () => NOON * 1000, mono: () => 0 },
  http: { send: () => Promise.resolve({ status: 200, headers: {}, body: ACCEPTED }) },
  mail: { send: () => Promise.resolve({ code: 250, text: '', refused: [] }) },
  mqtt: { publish: () => Promise.resolve() },
  mailServer: {
    host: 'localhost',
    port: 25,
    from: 'sample@example.com',
    hello: 'localhost',
    encryption: 'none',
    tls: undefined,
  },
  readSecret: () => Promise.resolve('sample'),
  deadline: 60_000,
  traceparent: '',
};
