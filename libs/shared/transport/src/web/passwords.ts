/**
 * @module transport/web/passwords
 *
 * Checks passwords for basic authentication with bcrypt. One comparison deliberately takes about 60 ms of CPU
 * time. So it runs in a separate thread with a short queue, and its result is remembered. A Prometheus that
 * sends a request every few seconds costs only one SHA-256 hash per request.
 *
 *  - Results are stored under an HMAC of user, password and bcrypt hash, with a random key. So no password
 *    stays in memory, and a changed hash in the file invalidates old results.
 *  - Failures are stored separately, so that wrong passwords cannot displace the results of valid ones.
 *  - The address with the fewest waiting checks is served next. When the queue is full, the one with the most
 *    gets the result `busy`, which is never a guess.
 *  - Every password that has not yet been accepted from its address counts as a guess. Beyond the rate of guesses,
 *    even a right one is refused, because the answer would show that it is right.
 *  - A pause follows each wrong password, so that guessing takes at most half of the CPU time of one core.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { messageOf, setNewest, Shares, type Claim, type Logger } from '@tocsin/kernel';

/** The maximum length of the queue. At bcrypt's usual cost of 10, the last comparison waits up to 4 seconds. */
export const PASSWORD_CHECKS_MAX = 32;
const OUTCOMES_KEPT_MAX = 1_024;
const SIGNED_IN_MAX = 16_384;
const PAUSE_MS_MAX = 1_000;

type PasswordOutcome = 'right' | 'wrong' | 'busy' | 'limited';

export interface PasswordQuestion {
  readonly id: number;
  readonly password: string;
  readonly hash: string;
}
export interface PasswordAnswer {
  readonly id: number;
  readonly isRight: boolean;
}

interface PasswordsOptions {
  /** The entry file of the thread, which calls `runPasswordThread()`. */
  readonly workerUrl: URL;
  readonly logger: Logger;
}

interface Waiting {
  readonly question: PasswordQuestion;
  readonly key: string;
  readonly address: string;
  readonly claim: Claim;
  readonly settle: (outcome: PasswordOutcome) => void;
}

export class Passwords {
  readonly #options: PasswordsOptions;
  readonly #secret = randomBytes(32);
  readonly #right = new RecentKeys(OUTCOMES_KEPT_MAX);
  readonly #wrong = new RecentKeys(OUTCOMES_KEPT_MAX);
  /** Right passwords, each with an address that has used it. */
  readonly #signedIn = new RecentKeys(SIGNED_IN_MAX);
  readonly #running = new Map<string, Promise<PasswordOutcome>>();
  readonly #waiting = new Map<number, Waiting>();
  readonly #queue = new Shares(PASSWORD_CHECKS_MAX);
  /** The comparison that the thread is making. */
  #current: { readonly id: number; readonly startedAt: number } | undefined;
  #pause: NodeJS.Timeout | undefined;
  #worker: Worker | undefined;
  #nextId = 1;
  #isStopped = false;

  constructor(options: PasswordsOptions) {
    this.#options = options;
  }

  /** Starts the thread early, because that takes longer than a comparison. */
  warmUp(): void {
    this.#thread();
  }

  /** `takeGuess` counts a guess, and returns false if there were too many. */
  check(
    user: string,
    password: string,
    hash: string,
    address: string,
    takeGuess: () => boolean,
  ): PasswordOutcome | Promise<PasswordOutcome> {
    const key = this.#keyOf(user, password, hash);
    const signIn = `${key} ${address}`;
    if (this.#signedIn.has(signIn)) return 'right';
    if (!takeGuess()) return 'limited';
    const remember = (outcome: PasswordOutcome): PasswordOutcome => {
      if (outcome === 'right') this.#signedIn.add(signIn);
      return outcome;
    };
    const outcome = this.#compare(key, password, hash, address);
    return outcome instanceof Promise ? outcome.then(remember) : remember(outcome);
  }

  #compare(
    key: string,
    password: string,
    hash: string,
    address: string,
  ): PasswordOutcome | Promise<PasswordOutcome> {
    if (this.#right.has(key)) return 'right';
    if (this.#wrong.has(key)) return 'wrong';
    const running = this.#running.get(key);
    if (running !== undefined) return running;
    if (this.#isStopped) return 'busy';
    const id = this.#nextId++;
    const claim = this.#queue.take(address, 1, (holdsMore) => {
      if (!holdsMore || id === this.#current?.id) return false;
      this.#settle(id, 'busy');
      return true;
    });
    if (claim === undefined) return 'busy';
    const asked = new Promise<PasswordOutcome>((settle) => {
      this.#waiting.set(id, { question: { id, password, hash }, key, address, claim, settle });
    });
    this.#running.set(key, asked);
    this.#askNext();
    return asked;
  }

  /** Returns an integer in [0, limit) that is always the same for a name, but unpredictable from outside. */
  draw(name: string, limit: number): number {
    return createHmac('sha256', this.#secret).update(name).digest().readUInt32LE() % limit;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const worker = this.#worker;
    this.#failWaiting();
    await worker?.terminate();
  }

  #keyOf(user: string, password: string, hash: string): string {
    return createHmac('sha256', this.#secret)
      .update(`${user.length}:${user}${hash}${password}`)
      .digest('base64');
  }

  #askNext(): void {
    if (this.#current !== undefined || this.#pause !== undefined) return;
    const checksOf = ({ address }: Waiting): number => this.#queue.usedBy(address);
    const [next] = [...this.#waiting.values()].sort((left, right) => checksOf(left) - checksOf(right));
    if (next === undefined) return;
    this.#current = { id: next.question.id, startedAt: performance.now() };
    const port = this.#thread();
    port.postMessage(next.question);
  }

  #thread(): Worker {
    if (this.#worker !== undefined) return this.#worker;
    const worker = new Worker(this.#options.workerUrl, { name: 'passwords' });
    worker.unref();
    worker.on('message', (answer: PasswordAnswer) => this.#answered(answer));
    worker.on('error', (error) => {
      this.#options.logger.error(
        'The thread that checks passwords failed; the next request starts a new one',
        {
          err: messageOf(error),
        },
      );
    });
    worker.on('exit', () => {
      if (this.#worker === worker) this.#failWaiting();
    });
    this.#worker = worker;
    return worker;
  }

  #answered({ id, isRight }: PasswordAnswer): void {
    if (this.#current?.id !== id) return;
    const tookMs = performance.now() - this.#current.startedAt;
    this.#current = undefined;
    this.#settle(id, isRight ? 'right' : 'wrong');
    if (isRight) return this.#askNext();
    const goOn = (): void => {
      this.#pause = undefined;
      this.#askNext();
    };
    this.#pause = setTimeout(goOn, Math.min(tookMs, PAUSE_MS_MAX)).unref();
  }

  #settle(id: number, outcome: PasswordOutcome): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    this.#waiting.delete(id);
    this.#running.delete(waiting.key);
    waiting.claim.release();
    if (outcome !== 'busy') (outcome === 'right' ? this.#right : this.#wrong).add(waiting.key);
    waiting.settle(outcome);
  }

  #failWaiting(): void {
    this.#worker = undefined;
    this.#current = undefined;
    for (const id of this.#waiting.keys()) this.#settle(id, 'busy');
  }
}

/** A set that keeps the most recently used keys. */
class RecentKeys {
  readonly #keys = new Map<string, true>();
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  has(key: string): boolean {
    if (!this.#keys.has(key)) return false;
    this.add(key);
    return true;
  }

  add(key: string): void {
    setNewest(this.#keys, key, true, this.#max);
  }
}

/** Returns user and password of a header like `Basic dXNlcjpwYXNz`. */
export function readBasic(
  authorization: string | undefined,
): readonly [user: string, password: string] | undefined {
  if (authorization === undefined || !/^basic /i.test(authorization)) return undefined;
  const text = Buffer.from(authorization.slice('basic '.length).trim(), 'base64').toString('utf8');
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : [text.slice(0, colon), text.slice(colon + 1)];
}
