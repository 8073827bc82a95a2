/**
 * Handles signals and unexpected errors. SIGTERM and SIGINT shut the process down in order, and SIGHUP
 * reloads the configuration. After an uncaught error the state may be inconsistent, so the process ends at
 * once and a supervisor can start a new one.
 */
import { messageOf } from '@tocsin/kernel';
import type { Lifecycle, Logger, StopReport } from '@tocsin/kernel';

export interface ProcessLike {
  on(event: string, listener: (...args: readonly unknown[]) => void): unknown;
  off(event: string, listener: (...args: readonly unknown[]) => void): unknown;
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

interface Supervision {
  /** Shuts down as after a signal, and ends the process with this code. */
  stop(reason: string, exitCode?: number): Promise<readonly StopReport[]>;
  /** Removes all handlers. */
  dispose(): void;
}

const askedToReload = new WeakSet<ProcessLike>();

/**
 * Call this first. By default SIGHUP ends a process, and systemd does not restart it after that signal. A
 * SIGHUP during the start now causes a reload as soon as `superviseProcess` is called.
 */
export function postponeReloads(host: ProcessLike = nodeProcess): void {
  host.on('SIGHUP', () => askedToReload.add(host));
}

export function superviseProcess({
  lifecycle,
  logger,
  onReload,
  process: host = nodeProcess,
}: SuperviseOptions): Supervision {
  let stopping: Promise<readonly StopReport[]> | undefined;
  const stop = (reason: string, exitCode = 0): Promise<readonly StopReport[]> => {
    if (stopping !== undefined) logger.info('Already stopping', { reason });
    stopping ??= stopThenExit(reason, exitCode);
    return stopping;
  };
  const stopThenExit = async (reason: string, exitCode: number): Promise<readonly StopReport[]> => {
    logger.info('Stopping', { reason });
    const reports = await lifecycle.stop();
    logger.info('Stopped', {
      steps: reports.length,
      incomplete: reports.filter(({ outcome }) => outcome !== 'done').length,
    });
    host.exit(exitCode);
    return reports;
  };
  const reload = async (): Promise<void> => {
    try {
      await onReload?.();
    } catch (cause) {
      logger.error('Reload failed; keeping the old configuration', { err: cause });
    }
  };
  const crash = (thrown: unknown): void => {
    logger.error('Unexpected error; ending the process. Please report this line', {
      err: messageOf(thrown),
      stack: thrown instanceof Error ? thrown.stack : undefined,
    });
    host.exit(1);
  };
  const handlers: readonly (readonly [event: string, run: (...args: readonly unknown[]) => void])[] = [
    ['SIGTERM', () => void stop('SIGTERM')],
    ['SIGINT', () => void stop('SIGINT')],
    ['SIGHUP', () => void reload()],
    ['uncaughtException', crash],
    ['unhandledRejection', crash],
  ];
  for (const [event, run] of handlers) host.on(event, run);
  if (askedToReload.has(host)) void reload();
  return {
    stop,
    dispose: () => {
      for (const [event, run] of handlers) host.off(event, run);
    },
  };
}

const nodeProcess: ProcessLike = {
  on: (event, listener) => process.on(event, listener),
  off: (event, listener) => process.off(event, listener),
  exit: (code) => process.exit(code),
};
