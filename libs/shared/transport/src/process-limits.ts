/** What the operating system allows this process to use. Limits on connections and buffers are parts of it. */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** Returns the memory limit of the container in bytes, or else the memory of the machine. */
export const memoryBytesMax = (): number => Math.min(totalmem(), process.constrainedMemory() || Infinity);

/** Returns how many files and sockets may be open at once, or Infinity if the system does not say. */
export function descriptorsMax(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
