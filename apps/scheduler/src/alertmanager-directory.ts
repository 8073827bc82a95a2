/** Finds and connects to the alertmanagers that are set with flags. */
import { lookup, resolveSrv } from 'node:dns/promises';
import { httpPoster } from '@tocsin/http-client';
import type { OutboundHttp, Logger, Timers } from '@tocsin/kernel';
import { expandGlob, nodeClock, readTextFile, readYaml, type WatchedFiles } from '@tocsin/runtime';
import {
  discoverAlertmanagers,
  type AlertmanagerDiscovery,
  type ConfigurationText,
} from '@tocsin/scheduler-service';
import { dialGrpc, type GrpcSecurity } from '@tocsin/transport';

const FAMILIES = { A: 4, AAAA: 6, any: 0 } as const;

export function alertmanagerDirectory(options: {
  readonly addresses: readonly string[];
  /** '' for none. */
  readonly configFile: string;
  readonly files: WatchedFiles;
  readonly http: OutboundHttp;
  readonly security: GrpcSecurity;
  readonly timers: Timers;
  readonly logger: Logger;
}): Promise<AlertmanagerDiscovery> {
  const { addresses, configFile, files, http, logger, security, timers } = options;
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
    timers,
    logger,
  });
}

const read = async (file: string): Promise<ConfigurationText> => ({ file, text: await readTextFile(file) });
