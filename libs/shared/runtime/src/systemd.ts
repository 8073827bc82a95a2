/**
 * Gives `systemctl start` and `systemctl reload` their results. Both functions do nothing outside of systemd.
 * Only the program knows whether its flags, files and ports work, so it reports that itself.
 */
import { execFile } from 'node:child_process';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf, type Logger } from '@tocsin/kernel';

export type Environment = Readonly<Record<string, string | undefined>>;

const NOTIFY_TIMEOUT_MS = 30_000;

/** systemd listens on a Unix datagram socket, which Node.js cannot use. So its own tool sends the message. */
export function reportReady(env: Environment, logger: Logger): void {
  if (!env['NOTIFY_SOCKET']) return;
  execFile('systemd-notify', ['--ready'], { env, timeout: NOTIFY_TIMEOUT_MS }, (error) => {
    if (error !== null)
      logger.warn('Cannot tell systemd that the start has succeeded; it may stop the service', {
        err: error.message,
      });
  });
}

/** `ExecReload` of the unit waits for this file. It is empty after a successful reload. */
export function reportReload(env: Environment, logger: Logger, error: string | undefined): void {
  const folder = env['RUNTIME_DIRECTORY'];
  if (!folder) return;
  const path = join(folder, 'reload-error');
  try {
    writeFileSync(`${path}.new`, error === undefined ? '' : `Reload failed: ${error}\n`);
    renameSync(`${path}.new`, path);
  } catch (cause) {
    logger.warn('Cannot tell systemd the result of the reload', { err: messageOf(cause) });
  }
}
