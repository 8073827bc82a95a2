/** The table of odd servers, and the verdicts that the real Alertmanager has for it. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { differences } from './differences.ts';
import { httpServers } from './http-servers.ts';
import type { Client, OddServer, Verdict } from './odd-server.ts';
import { smtpServers } from './smtp-servers.ts';
import { tlsServers } from './tls-servers.ts';

export interface Trial {
  /** Names the receiver, data source or target. */
  readonly id: string;
  readonly server: OddServer;
  readonly client: Client;
}

/** Verdicts by the name of the server and the client. */
export type Verdicts = Record<string, Partial<Record<Client, Verdict>>>;

export const RECORDED_FILE: string = fileURLToPath(
  new URL('../../conformance/receivers/odd-servers.json', import.meta.url),
);
/** Tocsin must behave like this version. */
export const REFERENCE_VERSION = '0.33.1';

/** Returns the verdicts by the version of Alertmanager. */
export const readRecorded = (): Record<string, Verdicts> =>
  JSON.parse(readFileSync(RECORDED_FILE, 'utf8')) as Record<string, Verdicts>;

/** Data sources have no settings for versions of TLS. */
const suitsSources = ({ tlsConfig = {} }: OddServer): boolean =>
  !('min_version' in tlsConfig) && !('max_version' in tlsConfig);

const trialsOf = (servers: readonly OddServer[], clients: readonly Client[]): readonly Omit<Trial, 'id'>[] =>
  servers.flatMap((server) =>
    clients
      .filter((client) => client !== 'source' || suitsSources(server))
      .map((client) => ({ server, client })),
  );

const trials: readonly Trial[] = [
  ...trialsOf(tlsServers, ['webhook', 'email', 'target', 'source']),
  ...trialsOf(httpServers, ['webhook', 'slack', 'target', 'source']),
  ...trialsOf(smtpServers, ['email']),
].map((trial, index) => ({ id: `trial${index}`, ...trial }));

const isOfScheduler = ({ client }: Trial): boolean => client === 'target' || client === 'source';
export const alertmanagerTrials: readonly Trial[] = trials.filter((trial) => !isOfScheduler(trial));
export const trialsOfClient = (client: Client): readonly Trial[] =>
  trials.filter((trial) => trial.client === client);

/**
 * Prometheus uses the same HTTP client as Alertmanager. So a target is judged like a webhook, and a data source like
 * Slack, whose answer is read. A failed query is repeated at the next evaluation, and alerts that a target has
 * rejected count as sent.
 */
function realVerdict(trial: Trial, real: Verdicts): Verdict | undefined {
  const verdicts = real[trial.server.name] ?? {};
  if (!isOfScheduler(trial)) return verdicts[trial.client];
  const verdict = trial.client === 'source' ? (verdicts.slack ?? verdicts.webhook) : verdicts.webhook;
  if (verdict !== 'failed') return verdict;
  return trial.client === 'source' ? 'retried' : 'delivered';
}

/** Describes each verdict of Tocsin that is not the expected one, and each listed difference that is none. */
export function errorsIn(ours: Verdicts, tried: readonly Trial[]): readonly string[] {
  const reference = readRecorded()[REFERENCE_VERSION] ?? {};
  return tried.flatMap((trial) => {
    const { name } = trial.server;
    const real = realVerdict(trial, reference);
    const listed = differences.find(
      ({ servers, clients }) => servers.includes(name) && clients?.includes(trial.client) !== false,
    )?.verdict;
    const found = ours[name]?.[trial.client];
    if (real === undefined) return [`${name}: not recorded; see tests/conformance/README.md`];
    if (listed === real) return [`${name}: ${trial.client}: the listed difference is none`];
    return found === (listed ?? real)
      ? []
      : [`${name}: ${trial.client}: ${found}, expected ${listed ?? real}`];
  });
}
