/**
 * Runs one job in a worker thread of its own, which is ended afterwards. So it costs no memory at rest, and a job that
 * hangs, throws or grows too large only loses its own result.
 *
 * A limit for the heap is not enough. `--max-old-space-size` overrides it, it does not cover buffers, and a container
 * counts all threads together. So the main thread also watches the size of the process.
 */
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { AppError, messageOf, type ErrorCode } from '@tocsin/kernel';
import { startWithYoungGeneration } from './heap.ts';
import { useSystemZone } from './system-zone.ts';

const MIB = 1024 * 1024;
const WATCH_EVERY_MS = 20;
/** The rest is for code, young objects and the garbage collector. */
const HEAP_SHARE = 0.6;
const YOUNG_MIB = 16;

interface ThreadLimits {
  /** Names the job in errors, like `the replay`. */
  readonly name: string;
  readonly timeMs: number;
  /** By how much the process may grow. */
  readonly bytes: number;
}

type Outcome<T> = { readonly result: T } | { readonly code: ErrorCode; readonly message: string };

/**
 * The file at `url` must call `answerJob`. Settles when the thread has ended. Rejects with the AppError of the job, with
 * `limit` if time or memory run out, or with `internal`.
 */
export function runInThread<T>(url: URL, job: unknown, { bytes, name, timeMs }: ThreadLimits): Promise<T> {
  return new Promise((resolve, reject) => {
    const sizeMax = process.memoryUsage.rss() + bytes;
    const resourceLimits = {
      maxOldGenerationSizeMb: (bytes * HEAP_SHARE) / MIB,
      maxYoungGenerationSizeMb: YOUNG_MIB,
    };
    const worker = startWithYoungGeneration(
      YOUNG_MIB,
      () => new Worker(url, { workerData: job, resourceLimits, name }),
    );
    let outcome: Outcome<T> | undefined;
    const end = (first: Outcome<T>): void => {
      outcome ??= first;
      void worker.terminate();
    };
    const tooLarge = {
      code: 'limit',
      message: `${name} needs more than ${Math.round(bytes / MIB)} MiB of memory`,
    } as const;
    const deadline = setTimeout(() => end({ code: 'limit', message: `${name} takes too long` }), timeMs);
    const watch = setInterval(() => process.memoryUsage.rss() > sizeMax && end(tooLarge), WATCH_EVERY_MS);
    worker.on('message', end);
    worker.on('error', (error: NodeJS.ErrnoException) =>
      end(
        error.code === 'ERR_WORKER_OUT_OF_MEMORY'
          ? tooLarge
          : { code: 'internal', message: `${name} failed: ${messageOf(error)}` },
      ),
    );
    worker.on('exit', () => {
      clearTimeout(deadline);
      clearInterval(watch);
      outcome ??= { code: 'internal', message: `${name} ended without a result` };
      if ('result' in outcome) resolve(outcome.result);
      else reject(new AppError(outcome.code, outcome.message));
    });
  });
}

/** Runs in the thread. */
export async function answerJob<Job>(run: (job: Job) => Promise<unknown>): Promise<void> {
  useSystemZone();
  const outcome = await run(workerData as Job).then(
    (result): Outcome<unknown> => ({ result }),
    (error: unknown): Outcome<unknown> => {
      if (!(error instanceof AppError)) throw error;
      return { code: error.code, message: error.message };
    },
  );
  parentPort?.postMessage(outcome, []);
}
