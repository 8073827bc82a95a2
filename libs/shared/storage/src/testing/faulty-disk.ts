/** A disk for tests that can fill up, fail or lose power at any step. */
import { nodeDisk } from '../disk.ts';
import type { Disk } from '../disk.ts';

interface FaultyDisk extends Disk {
  /** The number of changes to the disk so far. */
  readonly steps: number;
  /** The paths that `replace` was called with. */
  readonly replaced: readonly string[];
  /**
   * After `skipped` more steps, the next `count` steps fail. A failed append may leave a part of its bytes
   * behind.
   */
  failNext(count: number, skipped?: number): void;
  /** From this step on, nothing reaches the disk. */
  losePowerAt(step: number): void;
}

const fullError = (): Error =>
  Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });

export function faultyDisk(): FaultyDisk {
  let steps = 0;
  let failing = { from: 0, to: 0 };
  let lastStep = Infinity;
  const replaced: string[] = [];
  /** Throws if this step is supposed to fail. Then it runs `part` first. */
  const step = async (part: () => Promise<unknown> = () => Promise.resolve()): Promise<void> => {
    const isLast = ++steps === lastStep;
    if (steps > lastStep) throw new Error('EIO: power is off');
    if (isLast || (steps > failing.from && steps <= failing.to)) {
      await part();
      throw fullError();
    }
  };
  return {
    replaced,
    get steps() {
      return steps;
    },
    failNext(count, skipped = 0) {
      failing = { from: steps + skipped, to: steps + skipped + count };
    },
    losePowerAt(number) {
      lastStep = number;
    },
    makeFolder: (path) => nodeDisk.makeFolder(path),
    list: (path) => nodeDisk.list(path),
    freeShare: (path) => nodeDisk.freeShare(path),
    read: (path) => nodeDisk.read(path),
    readPart: (path, from, length) => nodeDisk.readPart(path, from, length),
    async openAt(path, length) {
      await step();
      const file = await nodeDisk.openAt(path, length);
      return {
        async append(bytes) {
          await step(() => file.append(bytes.subarray(0, Math.floor(bytes.length / 2))));
          // If this step fails, the bytes are on the disk although the write is reported as failed, as
          // after a failed fsync.
          await file.append(bytes);
          await step();
        },
        close: () => file.close(),
      };
    },
    async replace(path, chunks) {
      await step();
      replaced.push(path);
      return nodeDisk.replace(path, chunks);
    },
    async keepCopy(path, as) {
      await step();
      await nodeDisk.keepCopy(path, as);
    },
    async rename(from, to) {
      await step();
      await nodeDisk.rename(from, to);
    },
    async remove(path) {
      await step();
      await nodeDisk.remove(path);
    },
  };
}
