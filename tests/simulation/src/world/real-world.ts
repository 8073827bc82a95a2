/**
 * @module simulation/world/real-world
 *
 * Makes the real clock and real random numbers throw while a simulation runs. Code that uses them instead of
 * the seams would make results depend on more than the seed.
 */

/** Saved before it is replaced. */
const realImmediate = setImmediate;

/** Waits for one iteration of the real event loop. All pending microtasks have run when it resolves. */
export const turn = (): Promise<void> => new Promise((resolve) => realImmediate(resolve));

/**
 * Number of steps between two iterations of the real event loop. Without these, an endless run could not be
 * stopped.
 */
const STEPS_PER_TURN = 10_000;

/**
 * Calls `step` until it returns false, and runs all pending microtasks before each call. Node.js has no
 * documented function for that. An iteration of the event loop would do the same, but takes ten times as
 * long.
 */
export const repeat = (step: () => boolean): Promise<void> =>
  new Promise((resolve, reject) => {
    const { _tickCallback: runMicrotasks } = process as unknown as { readonly _tickCallback: () => void };
    const someSteps = (): void => {
      try {
        for (let count = 0; count < STEPS_PER_TURN; count++) {
          if (!step()) return resolve();
          runMicrotasks();
        }
        realImmediate(someSteps);
      } catch (thrown) {
        reject(thrown);
      }
    };
    realImmediate(someSteps);
  });

type Replaceable = Record<string, unknown>;

const refuse = (name: string) => (): never => {
  throw new Error(`${name} was called while the virtual world runs: use the seam`);
};

/** Runs `body` without access to real time and random numbers. Only one world can run at a time. */
export async function withoutRealWorld<T>(body: () => Promise<T>): Promise<T> {
  const targets: readonly (readonly [Replaceable, string, readonly string[]])[] = [
    [globalThis, '', ['setTimeout', 'setInterval', 'setImmediate']],
    [Date as unknown as Replaceable, 'Date.', ['now']],
    [Math as unknown as Replaceable, 'Math.', ['random']],
    [performance as unknown as Replaceable, 'performance.', ['now']],
    [crypto as unknown as Replaceable, 'crypto.', ['randomUUID', 'getRandomValues']],
  ];
  const undo: (() => void)[] = [];
  for (const [owner, prefix, names] of targets) {
    for (const name of names) {
      const before = Object.getOwnPropertyDescriptor(owner, name);
      Object.defineProperty(owner, name, {
        configurable: true,
        writable: true,
        value: refuse(prefix + name),
      });
      undo.push(() => {
        if (before === undefined) Reflect.deleteProperty(owner, name);
        else Object.defineProperty(owner, name, before);
      });
    }
  }
  try {
    return await body();
  } finally {
    for (const each of undo) each();
  }
}
