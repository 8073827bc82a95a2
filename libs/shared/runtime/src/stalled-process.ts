/**
 * Ends this process from a worker thread when the main thread hangs. In a worker, `process.stderr` needs the
 * main thread, so the reason is written directly to the file descriptor.
 */
import { writeSync } from 'node:fs';
import { logger } from './log.ts';

export function killStalledProcess(): void {
  try {
    logger({ level: 'error', format: 'logfmt', write: (line) => writeSync(STDERR, line) }).error(
      'The main thread has not run for 30 seconds; ending the process so that it can be restarted',
      { pid: process.pid },
    );
  } catch {
    // If stderr cannot be written, the process must end anyway.
  }
  // process.exit would only end this thread.
  process.kill(process.pid, 'SIGKILL');
}

const STDERR = 2;
