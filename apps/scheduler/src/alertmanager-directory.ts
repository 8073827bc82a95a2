/** Finds and connects to the alertmanagers that are set with flags. */
import { lookup, resolveSrv } from 'node:dns/promises';
import { resolve } from 'node:path';
import { httpPoster } from '@tocsin/http-client';
import type { OutboundHttp, Logger, Timers } from '@tocsin/kernel';
import { expandGlob, findPaths, nodeClock, readTextFile, readYaml, type WatchedFiles } from '@tocsin/runtime';
import {
  discoverAlertmanagers,
  parseRulesFlag,
  type AlertmanagerDiscovery,
  type ConfigurationText,
} from '@tocsin/scheduler-service';
import { formatDuration, type SettingValues } from '@tocsin/settings';
import { dialGrpc, type GrpcSecurity } from '@tocsin/transport';
import type { settings } from './settings.ts';

type RuleFlags = Pick<SettingValues<typeof settings>, 'evaluationInterval' | 'queryOffset' | 'rules'>;

const FAMILIES = { A: 4, AAAA: 6, any: 0 } as const;

export function alertmanagerDirectory(options: {
  readonly addresses: readonly string[];
  /** '' for none. */
  readonly configFile: string;
  readonly ruleFlags: RuleFlags;
  readonly files: WatchedFiles;
  readonly http: OutboundHttp;
  readonly security: GrpcSecurity;
  readonly timers: Timers;
  readonly logger: Logger;
}): Promise<AlertmanagerDiscovery> {
  const { addresses, configFile, files, http, logger, ruleFlags, security, timers } = options;
  const posting = {
    clock: nodeClock(),
    http,
    readSecret: readTextFile,
    environment: (name: string) => process.env[name],
    dialer: 'alertmanager',
  };
  return discoverAlertmanagers({
    addresses,
    readConfiguration: () =>
      configFile === '' ? Promise.resolve(undefined) : files.read('alertmanagers', () => read(configFile)),
    lookup: async (name, type) => {
      const found = await lookup(name, { all: true, family: FAMILIES[type] });
      return found.map(({ address, family }) => (family === 6 ? `[${address}]` : address));
    },
    lookupServices: async (name) => (await resolveSrv(name)).map(({ name: host, port }) => ({ host, port })),
    readFiles: async (glob) => Promise.all((await expandGlob(glob)).map(read)),
    dial: (target) => dialGrpc(target, { service: { security, serviceName: 'alertmanager' } }),
    openPoster: (url, httpConfigJson) => httpPoster(url, httpConfigJson, posting),
    readDocument: readYaml,
    env: posting.environment,
    differences: async ({ intervalMs, queryOffsetMs, ruleGlobs }) => [
      ...difference('evaluation_interval', intervalMs, '--evaluation.interval', ruleFlags.evaluationInterval),
      ...difference('rule_query_offset', queryOffsetMs, '--query.offset', ruleFlags.queryOffset),
      ...(await unloadedRules(ruleGlobs, ruleFlags)),
    ],
    timers,
    logger,
  });
}

const read = async (file: string): Promise<ConfigurationText> => ({ file, text: await readTextFile(file) });

const difference = (
  field: string,
  ms: number | undefined,
  flag: string,
  flagMs: number,
): readonly string[] =>
  ms === undefined || ms === flagMs
    ? []
    : [`global.${field}: the scheduler uses ${formatDuration(flagMs)}; set ${flag}=${formatDuration(ms)}`];

async function unloadedRules(globs: readonly string[], { rules }: RuleFlags): Promise<readonly string[]> {
  const pathsOf = (glob: string): Promise<readonly string[]> => findPaths(resolve(glob)).catch(() => []);
  const loaded = new Set((await Promise.all(rules.map((flag) => pathsOf(parseRulesFlag(flag).glob)))).flat());
  const lines = globs.map(async (glob) => {
    const paths = await pathsOf(glob);
    const missing = paths.length === 0 ? glob : paths.find((path) => !loaded.has(path));
    return missing === undefined ? [] : [`rule_files: ${missing} is not evaluated; add --rules=${glob}`];
  });
  return (await Promise.all(lines)).flat();
}
