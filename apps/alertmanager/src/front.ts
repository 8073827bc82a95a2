/** Creates the HTTP server with its limits, sockets, users and certificates. */
import { availableParallelism } from 'node:os';
import { BODY_BYTES, type Logger } from '@tocsin/kernel';
import type { SettingValues } from '@tocsin/settings';
import { inheritedSockets, openWebSecurity, type ServeHttpOptions } from '@tocsin/transport';
import type { settings } from './settings.ts';

/** Default number of parallel GET requests on a machine with few cores, as in Alertmanager. */
const GETS_MIN = 8;

/** Rejects with AppError if the web configuration file is invalid, or systemd passed no sockets. */
export async function openFront(
  values: SettingValues<typeof settings>,
  routePrefix: string,
  logger: Logger,
): Promise<Omit<ServeHttpOptions, 'handler' | 'meter'>> {
  const descriptors = values.webSystemdSocket ? takeSockets() : undefined;
  const security =
    values.webConfigFile === ''
      ? undefined
      : await openWebSecurity({
          path: values.webConfigFile,
          passwordWorkerUrl: new URL('./password-worker.js', import.meta.url),
          logger,
        });
  return {
    addresses: values.webListenAddress,
    ...(descriptors === undefined ? {} : { descriptors }),
    ...(security === undefined ? {} : { security }),
    routePrefix,
    maxBodyBytes: BODY_BYTES.alerts,
    timeoutMs: values.webTimeout,
    getConcurrency:
      values.webGetConcurrency > 0 ? values.webGetConcurrency : Math.max(GETS_MIN, availableParallelism()),
    logger,
  };
}

/** Removes the variables, so that child processes do not use the sockets as well. */
function takeSockets(): readonly number[] {
  const sockets = inheritedSockets(process.env, process.pid);
  for (const name of ['LISTEN_FDS', 'LISTEN_PID', 'LISTEN_FDNAMES']) delete process.env[name];
  return sockets;
}
