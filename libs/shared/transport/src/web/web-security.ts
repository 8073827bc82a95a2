/**
 * @module transport/web/web-security
 *
 * Applies `--web.config.file`: it authenticates requests and provides the TLS certificate. The files may
 * change at any time. They are checked again when a request or handshake arrives, at most once per second.
 * Later requests wait for that check, so that a revoked password stops working at once.
 *
 * If the files become invalid while the process runs, this is logged once, and:
 *  - if the configuration is invalid, every request is answered with 500, as in Prometheus, because nothing
 *    says any more who is allowed;
 *  - if a certificate is unreadable or does not match its key, the last valid one stays in use, because a
 *    half-written renewal must not lock everybody out (Prometheus refuses handshakes in this case);
 *  - if TLS was turned on or off, that requires a restart, so that an encrypted port never becomes
 *    unencrypted.
 *
 * Prometheus applies the rate limit before the login, so that anybody can use it up. Here it is applied afterwards,
 * and senders of alerts, other users and strangers each have the whole rate.
 * Guesses of passwords have the same rate for each address and user, so that nobody can use up the guesses of another
 * address.
 */
import { AppError, messageOf, unnamed, type Identity, type Logger } from '@tocsin/kernel';
import { readTextFile, readYaml } from '@tocsin/runtime';
import { signaturesOf } from '../fresh-files.ts';
import type { Lane } from '../http/capacity.ts';
import { Passwords, readBasic } from './passwords.ts';
import { TokenBucket, TokenBuckets } from './rate-limit.ts';
import { NO_CLIENT_AUTH, readWebConfig, type WebConfig } from './web-config.ts';
import { readTls, tlsFiles, type ReadTls } from './web-tls.ts';

/** The minimum time between two checks of the files. */
const CHECK_INTERVAL_MS = 1_000;
/** The users of one address share this many rates, so that invented names cannot displace the rate of a real one. */
const GUESS_RATES_PER_ADDRESS = 64;
const GUESS_RATES_MAX = 16_384;

interface WebSecurityOptions {
  readonly path: string;
  /** The entry file of the password thread, which calls `runPasswordThread()`. */
  readonly passwordWorkerUrl: URL;
  /** Default: 1000. */
  readonly checkIntervalMs?: number;
  readonly logger: Logger;
}

export type Refusal = 'config' | 'rate_limit' | 'unauthorized' | 'busy';

/** The request is allowed if there is no refusal. */
export interface Verdict {
  readonly refusal?: Refusal;
  /** The caller who has logged in by password or verified certificate. Missing if neither is required. */
  readonly identity?: Identity;
  /** Headers to send with any response. */
  readonly headers: WebConfig['headers'];
}

export interface ServedTls extends ReadTls {
  readonly isHttp2: boolean;
}

/** Throws AppError `invalid`, which names file, line and field, or an error of reading a file. */
export async function openWebSecurity(options: WebSecurityOptions): Promise<WebSecurity> {
  const loaded = await loadFiles(options, undefined);
  const error = loaded.configError ?? loaded.tlsError;
  if (error !== undefined) throw AppError.invalid(error);
  return new WebSecurity(options, loaded);
}

/** The state of the files when they were last read. */
interface LoadedFiles {
  readonly signatures: string;
  /** The last valid configuration. */
  readonly config: WebConfig;
  readonly configError: string | undefined;
  readonly tls: ReadTls | undefined;
  readonly tlsError: string | undefined;
}

export class WebSecurity {
  readonly #options: WebSecurityOptions;
  readonly #passwords: Passwords;
  readonly #isTls: boolean;
  #loaded: LoadedFiles;
  #checkedAt = performance.now();
  #checking: Promise<void> | undefined;
  #buckets: (Readonly<Record<Lane, TokenBucket>> & { readonly guesses: TokenBuckets }) | undefined;
  #hashes: readonly string[] = [];
  #loggedError: string | undefined;
  #served: ServedTls | undefined;

  constructor(options: WebSecurityOptions, first: LoadedFiles) {
    this.#options = options;
    this.#passwords = new Passwords({ workerUrl: options.passwordWorkerUrl, logger: options.logger });
    this.#loaded = first;
    this.#isTls = first.tls !== undefined;
    this.#use(first);
    if (first.config.users.size > 0) this.#passwords.warmUp();
    if (first.config.tls?.clientAuth.isVerified === true && first.config.tls.clientCa === undefined) {
      options.logger.warn(
        'Any certificate of a public authority is accepted, because client_auth_type is set without client_ca_file',
        { file: options.path },
      );
    }
  }

  /** Tells whether the listeners use TLS. This does not change while the process runs. */
  get isTls(): boolean {
    return this.#isTls;
  }

  /** Headers for responses to requests that need no login. */
  get headers(): WebConfig['headers'] {
    return this.#loaded.config.headers;
  }

  /** Tells whether a login is required. */
  get hasLogin(): boolean {
    const { users, tls } = this.#loaded.config;
    return users.size > 0 || (tls?.clientAuth.isRequired === true && tls.clientAuth.isVerified);
  }

  /** The settings for the next handshake, if `isTls`. The object stays the same until something changes. */
  async tls(): Promise<ServedTls | undefined> {
    await this.#refresh();
    return this.#served;
  }

  /** Decides about a request by its `Authorization` header. Its password check counts for `address`. */
  admit(authorization: string | undefined, address: string): Verdict | Promise<Verdict> {
    const fresh = this.#refresh();
    return fresh === undefined
      ? this.#decide(authorization, address)
      : fresh.then(() => this.#decide(authorization, address));
  }

  /** Counts a request, and returns false if it exceeds `rate_limit`. */
  takeRate(lane: Lane): boolean {
    return this.#buckets?.[lane].take(performance.now()) ?? true;
  }

  stop(): Promise<void> {
    return this.#passwords.stop();
  }

  #refresh(): Promise<void> | undefined {
    if (this.#checking !== undefined) return this.#checking;
    const { checkIntervalMs = CHECK_INTERVAL_MS } = this.#options;
    if (performance.now() - this.#checkedAt < checkIntervalMs) return undefined;
    this.#checking = this.#checkFiles().finally(() => {
      this.#checkedAt = performance.now();
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #checkFiles(): Promise<void> {
    const loaded = await loadFiles(this.#options, this.#loaded);
    if (loaded === this.#loaded) return;
    this.#logChange(loaded);
    this.#loaded = loaded;
    this.#use(loaded);
  }

  #use({ config, tls }: LoadedFiles): void {
    const { rateLimit } = config;
    this.#hashes = [...config.users.values()];
    const before = this.#buckets?.users.limit;
    if (rateLimit === undefined) this.#buckets = undefined;
    else if (rateLimit.burst !== before?.burst || rateLimit.intervalMs !== before.intervalMs)
      this.#buckets = {
        alerts: new TokenBucket(rateLimit, performance.now()),
        users: new TokenBucket(rateLimit, performance.now()),
        strangers: new TokenBucket(rateLimit, performance.now()),
        guesses: new TokenBuckets(rateLimit, GUESS_RATES_MAX),
      };
    if (tls === undefined || !this.#isTls) return;
    if (tls.options !== this.#served?.options || config.isHttp2 !== this.#served.isHttp2)
      this.#served = { ...tls, isHttp2: config.isHttp2 };
  }

  #logChange(loaded: LoadedFiles): void {
    const { logger, path: file } = this.#options;
    const error = loaded.configError ?? loaded.tlsError;
    if (error === undefined) {
      logger.info('Read the web configuration file again', { file });
      if ((loaded.config.tls !== undefined) !== this.#isTls)
        logger.warn('Turning TLS on or off requires a restart; keeping the current mode', { file });
    } else if (error !== this.#loggedError) {
      const message =
        loaded.configError === undefined
          ? 'Cannot use the changed certificates; keeping the last valid ones. Fix the files'
          : 'Cannot use the web configuration file; rejecting every request until it is fixed';
      logger.error(message, { file, err: error });
    }
    this.#loggedError = error;
  }

  #decide(authorization: string | undefined, address: string): Verdict | Promise<Verdict> {
    const { config, configError } = this.#loaded;
    if (configError !== undefined) return refusedFor('config', []);
    const { headers, tls, users } = config;
    if (users.size === 0) {
      const { isRequired, isVerified } = tls?.clientAuth ?? NO_CLIENT_AUTH;
      return this.#isTls && isRequired && isVerified ? { identity: CERTIFICATE_OWNER, headers } : { headers };
    }
    const given = readBasic(authorization);
    if (given === undefined) return refusedFor('unauthorized', headers);
    const [user, password] = given;
    const hash = users.get(user);
    // A hash is compared for unknown users, too, because the response time must not reveal which users exist.
    const standIn = this.#hashes[this.#passwords.draw(user, this.#hashes.length)] ?? '';
    const takeGuess = (): boolean => {
      const key = `${address} ${this.#passwords.draw(user, GUESS_RATES_PER_ADDRESS)}`;
      return this.#buckets?.guesses.take(key, performance.now()) ?? true;
    };
    const outcome = this.#passwords.check(user, password, hash ?? standIn, address, takeGuess);
    const verdict = (is: Awaited<typeof outcome>): Verdict => {
      if (is === 'busy') return refusedFor('busy', headers);
      if (is === 'limited') return refusedFor('rate_limit', headers);
      return is === 'right' && hash !== undefined
        ? { identity: { name: user, method: 'password', groups: [] }, headers }
        : refusedFor('unauthorized', headers);
    };
    return outcome instanceof Promise ? outcome.then(verdict) : verdict(outcome);
  }
}

/** The server asks for certificates when a connection begins, so their names are not known here. */
const CERTIFICATE_OWNER = unnamed('certificate');

const refusedFor = (refusal: Refusal, headers: Verdict['headers']): Verdict => ({
  refusal,
  headers,
});

/**
 * Reads the files if they have changed, and otherwise returns `before`. Throws only when there is no
 * `before`.
 */
async function loadFiles(options: WebSecurityOptions, before: LoadedFiles | undefined): Promise<LoadedFiles> {
  const { path } = options;
  const isWhole = before?.configError === undefined && before?.tlsError === undefined;
  if (
    before !== undefined &&
    isWhole &&
    (await signaturesOf(filesOf(before.config, path))) === before.signatures
  )
    return before;
  // Signatures are taken before reading, so that the next check notices files that change meanwhile.
  const own = await signaturesOf([path]);
  let config: WebConfig;
  try {
    config = readWebConfig(readYaml(await readTextFile(path)));
  } catch (cause) {
    const error = withPath(path, cause);
    if (before === undefined) throw AppError.invalid(error);
    return { ...before, configError: error };
  }
  const [, ...others] = filesOf(config, path);
  const signatures = others.length === 0 ? own : `${own},${await signaturesOf(others)}`;
  const { tls = before?.tls, error } = await tlsOf(config, path);
  return { signatures, config, configError: undefined, tls, tlsError: error };
}

const filesOf = (config: WebConfig, path: string): readonly string[] => [path, ...tlsFiles(config.tls, path)];

async function tlsOf(
  config: WebConfig,
  path: string,
): Promise<{ readonly tls?: ReadTls; readonly error?: string | undefined }> {
  if (config.tls === undefined) return {};
  try {
    return { tls: await readTls(config.tls, path) };
  } catch (cause) {
    return { error: withPath(path, cause) };
  }
}

/** Puts the path of the file before each line that does not start with it. */
const withPath = (path: string, cause: unknown): string =>
  messageOf(cause)
    .split('\n')
    .map((line) => (line.startsWith(path) ? line : `${path}: ${line}`))
    .join('\n');
