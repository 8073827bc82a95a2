/**
 * Fits the process into the memory that it has. V8 knows the limit of a container, but it assumes a heap of at least
 * 256 MiB, and prefers speed to size.
 */
import { totalmem } from 'node:os';
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Worker } from 'node:worker_threads';

const MIB = 1024 * 1024;
/** Up to this limit, V8 is set up to save memory, at the cost of CPU time. */
const SMALL_BYTES = 256 * MIB;
/** Up to this limit, code is not optimised. Each thread may need 25 MiB to optimise a single function. */
const TINY_BYTES = 128 * MIB;
/** An alertmanager in a cluster needs this much before it holds any alert, and this much of it in the heap. */
const PROCESS_BASE_BYTES = 80 * MIB;
const HEAP_BASE_BYTES = 32 * MIB;
/** Below this limit, a few notifications can be too much. */
const ENOUGH_BYTES = 96 * MIB;
/** Alerts get these shares of the rest. Garbage, requests and notifications need the remainder. */
const PROCESS_SHARE = 0.3;
const HEAP_SHARE = 0.4;
const ALERT_BYTES_MIN = 2 * MIB;
/** What a parsed value of JSON or YAML needs in the heap, with the copy that a handler makes of it. */
const BODY_VALUE_BYTES = 128;
const BODY_VALUES_MIN = 50_000;
/** The young generation may grow to this share of the memory of the alerts, or to this size if that is more. */
const YOUNG_SHARE = 0.5;
const YOUNG_BYTES_MIN = 16 * MIB;
const SEMI_SPACE = /semi.space/;

const givenFlags = (): string => [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');

interface Memory {
  /** The limit of the container, or else the memory of the machine. */
  readonly processBytes: number;
  /** The limit of the heap for objects that live long. */
  readonly heapBytes: number;
}

/**
 * Call this before anything else, because worker threads only follow settings that were made before their start. Flags
 * on the command line of Node.js or in `NODE_OPTIONS` are never overridden.
 */
export function fitIntoMemory(): Memory {
  const given = givenFlags();
  // Without a limit, Node.js reports 0 or a huge number, depending on its version.
  const processBytes = Math.min(process.constrainedMemory() || Infinity, totalmem());
  for (const flag of v8FlagsFor(processBytes, given)) setFlagsFromString(flag);
  // The limit that V8 reports includes up to 192 MiB for young objects.
  const oldSpaceMib = Number([...given.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  const heapBytes = Math.min(getHeapStatistics().heap_size_limit, oldSpaceMib * MIB || Infinity);
  return { processBytes, heapBytes };
}

let isYoungLimited = false;

/**
 * Lets the young generation grow only with the alerts, whose estimated size `usedBytes` returns. Otherwise any steady
 * load doubles it until it has 128 MiB on Node.js 24, however little the process holds. Its limit cannot be changed after
 * the start, but its growth can be turned off and on. That also applies to worker threads.
 */
export function limitYoungGeneration({ processBytes }: Memory, usedBytes: () => number): void {
  if (processBytes <= SMALL_BYTES || SEMI_SPACE.test(givenFlags())) return;
  isYoungLimited = true;
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
    if (young === undefined) return;
    // The young generation has two halves, and V8 reports the capacity of one.
    const youngBytes = 2 * (young.space_used_size + young.space_available_size);
    const mayDouble = 2 * youngBytes <= Math.max(YOUNG_BYTES_MIN, usedBytes() * YOUNG_SHARE);
    // The flag is set every time, because Node.js 20 resets it when a thread starts.
    setFlagsFromString(`--semi-space-growth-factor=${mayDouble ? 2 : 1}`);
  }).observe({ entryTypes: ['gc'] });
}

/** Starts a busy thread with a young generation of this size, since `limitYoungGeneration` may keep it from growing. */
export function startWithYoungGeneration(mebibytes: number, start: () => Worker): Worker {
  if (!isYoungLimited) return start();
  setFlagsFromString(`--min-semi-space-size=${mebibytes / 2}`);
  return start().once('online', () => setFlagsFromString('--min-semi-space-size=0'));
}

/** The first row that applies to a setting wins. `setting` also matches the flags by which operators control it. */
const V8_FLAGS: readonly { readonly flag: string; readonly upTo: number; readonly setting: RegExp }[] = [
  { flag: '--no-turbofan', upTo: TINY_BYTES, setting: /turbofan|[-_]opt\b/ },
  { flag: '--no-maglev', upTo: TINY_BYTES, setting: /maglev/ },
  // The HTTP parser of the client is WebAssembly, and optimising it takes as much, and CPU time during the first storm.
  { flag: '--no-wasm-tier-up', upTo: Infinity, setting: /liftoff|wasm.tier/ },
  { flag: '--no-wasm-dynamic-tiering', upTo: Infinity, setting: /liftoff|wasm.dynamic/ },
  // The size of the young generation can only be set from outside, but it can be kept from growing.
  { flag: '--semi-space-growth-factor=1', upTo: SMALL_BYTES, setting: SEMI_SPACE },
  { flag: '--optimize-for-size', upTo: SMALL_BYTES, setting: /optimize.for.size/ },
  // By default, the heap grows to two to four times its content before garbage is collected.
  { flag: '--heap-growing-percent=20', upTo: SMALL_BYTES, setting: /heap.growing/ },
  { flag: '--heap-growing-percent=50', upTo: Infinity, setting: /heap.growing/ },
];

/** `given` holds the flags of the operator. A flag is left out if one of those concerns the same setting. */
export function v8FlagsFor(processBytes: number, given: string): readonly string[] {
  const flags: string[] = [];
  for (const { flag, upTo, setting } of V8_FLAGS)
    if (processBytes <= upTo && ![given, ...flags].some((each) => setting.test(each))) flags.push(flag);
  return flags;
}

/** Returns how many bytes of the heap the alerts and groups of an alertmanager may use. */
export function alertBytesFor({ processBytes, heapBytes }: Memory): number {
  const ofProcess = (processBytes - PROCESS_BASE_BYTES) * PROCESS_SHARE;
  const ofHeap = (heapBytes - HEAP_BASE_BYTES) * HEAP_SHARE;
  return Math.floor(Math.max(ALERT_BYTES_MIN, Math.min(ofProcess, ofHeap)));
}

/** Returns how many values the body of one request may have. They may need as much of the heap as all alerts. */
export const bodyValuesFor = (memory: Memory): number =>
  Math.max(BODY_VALUES_MIN, Math.floor(alertBytesFor(memory) / BODY_VALUE_BYTES));

/** Returns a line for the log if the memory is too small even with the settings for small containers. */
export function memoryWarnings({ processBytes }: Memory): readonly string[] {
  if (processBytes >= ENOUGH_BYTES) return [];
  return [
    `The memory limit of ${Math.round(processBytes / MIB)} MiB is too small; the process may be killed when it notifies. Allow at least 100 MiB`,
  ];
}
