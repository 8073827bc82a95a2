/**
 * Handles signals and unexpected errors. SIGTERM and SIGINT shut the process down in order, and SIGHUP
 * reloads the configuration. After an uncaught error the state may be inconsistent, so the process ends at
 * once and a supervisor can start a new one.
 */
import { messageOf } from '@tocsin/kernel';
import type { Lifecycle, Logger } from '@tocsin/kernel';
import { reportReady, reportReload, type Environment } from './systemd.ts';

export interface ProcessLike {
  readonly env?: Environment;
  on(event: string, listener: (...args: readonly unknown[]) => void): unknown;
  exit(code: number): void;
}

interface SuperviseOptions {
  readonly lifecycle: Pick<Lifecycle, 'stop'>;
  readonly logger: Logger;
  /**
   * Runs on SIGHUP. If it throws, the error is logged and the process continues with the old configuration.
   */
  readonly onReload?: () => Promise<void> | void;
  /** Tests can replace the process. */
  readonly process?: ProcessLike;
}

const askedToReload = new WeakSet<ProcessLike>();

/**
 * Call this first. By default SIGHUP ends a process, and systemd does not restart it after that signal. A
 * SIGHUP during the start now causes a reload as soon as `superviseProcess` is called.
 */
export function postponeReloads(host: ProcessLike = process): void {
  host.on('SIGHUP', () => askedToReload.add(host));
}

/** Call this last, when all ports are open. It tells systemd that the start has succeeded. */
export function superviseProcess({
  lifecycle,
  logger,
  onReload,
  process: host = process,
}: SuperviseOptions): void {
  const { env = {} } = host;
  let isStopping = false;
  const stop = async (reason: string): Promise<void> => {
    if (isStopping) return logger.info('Already stopping', { reason });
    isStopping = true;
    logger.info('Stopping', { reason });
    const reports = await lifecycle.stop();
    logger.info('Stopped', {
      steps: reports.length,
      incomplete: reports.filter(({ outcome }) => outcome !== 'done').length,
    });
    host.exit(0);
  };
  const reload = async (): Promise<void> => {
    let error: string | undefined;
    try {
      await onReload?.();
    } catch (cause) {
      logger.error('Reload failed; keeping the old configuration', { err: cause });
      error = messageOf(cause);
    }
    reportReload(env, logger, error);
  };
  const crash = (thrown: unknown): void => {
    logger.error('Unexpected error; ending the process. Please report this line', {
      err: messageOf(thrown),
      stack: thrown instanceof Error ? thrown.stack : undefined,
    });
    host.exit(1);
  };
  host.on('SIGTERM', () => void stop('SIGTERM'));
  host.on('SIGINT', () => void stop('SIGINT'));
  host.on('SIGHUP', () => void reload());
  host.on('uncaughtException', crash);
  host.on('unhandledRejection', crash);
  reportReady(env, logger);
  if (askedToReload.has(host)) void reload();
}
