/**
 * API v2 as the commands use it: credentials, TLS and proxy of `--http.config.file`, one deadline for
 * the whole command, and errors that say what the server said.
 */
import { dirname } from 'node:path';
import { HttpSender, readHttpConfig } from '@tocsin/http-client';
import { AppError, errorTextOf, parseJson, type Clock, type OutboundHttp } from '@tocsin/kernel';
import { build } from '@tocsin/runtime';
import { decodeUtf8 } from '@tocsin/wire';
import { CommandFailure, type Connection } from './command.ts';
import { printable } from './output/printable.ts';

/** Larger answers are refused, because nobody can read them in a terminal. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024;
/** How many characters of an error from the server are shown. */
const SAID_MAX = 500;

/** Paths are relative to `/api/v2/`, unless they begin with a slash. */
export interface AlertmanagerClient {
  get(path: string): Promise<unknown>;
  post(path: string, body: unknown): Promise<unknown>;
  delete(path: string): Promise<void>;
}

interface ClientParts {
  readonly http: OutboundHttp;
  readonly clock: Clock;
  readonly readText: (path: string) => Promise<string>;
  readonly environment: (name: string) => string | undefined;
  readonly warn: (line: string) => void;
}

/** Headers with which a successful answer names the replicas for which it does not speak. */
const CAVEATS = {
  'tocsin-missing-replicas': 'these replicas did not answer, so the result may be incomplete',
  'tocsin-not-applied': 'these replicas have not confirmed the change',
};

type Method = 'GET' | 'POST' | 'DELETE';

/** Whether the server caused the error, and not the arguments of the command. */
export const isAnswer = (error: AppError): boolean => error.facts['isAnswer'] === true;

/** `url`: as for amtool, with the route prefix, without /api/v2. The methods reject with AppError. */
export class HttpAlertmanagerClient implements AlertmanagerClient {
  readonly #base: string;
  readonly #connection: Connection;
  readonly #parts: ClientParts;
  readonly #deadline: number;
  #sender: Promise<HttpSender> | undefined;
  #token: Promise<string> | undefined;
  #versionCheck: Promise<void> | undefined;

  constructor(url: string, connection: Connection, parts: ClientParts) {
    if (!/^https?:\/\/[^/]/i.test(url))
      throw AppError.invalid(`--url ${withoutPassword(url)}: expected a URL like http://host:9093`);
    this.#base = url.replace(/\/+$/, '');
    this.#connection = connection;
    this.#parts = parts;
    this.#deadline = parts.clock.mono() + connection.timeoutMs;
  }

  readonly get = (path: string): Promise<unknown> => this.#call('GET', path);
  readonly post = (path: string, body: unknown): Promise<unknown> => this.#call('POST', path, body);
  readonly delete = async (path: string): Promise<void> => void (await this.#call('DELETE', path));

  async #call(method: Method, path: string, body?: unknown): Promise<unknown> {
    // Runs in parallel to the call, so that nobody has to wait for it.
    this.#versionCheck ??= this.#connection.isCheckingVersion ? this.#checkVersion() : Promise.resolve();
    const [answer] = await Promise.all([this.#exchange(method, path, body), this.#versionCheck]);
    return answer;
  }

  #urlOf(path: string): string {
    return this.#base + (path.startsWith('/') ? path : `/api/v2/${path}`);
  }

  async #exchange(method: Method, path: string, body: unknown): Promise<unknown> {
    const place = `${method} ${withoutPassword(this.#urlOf(path))}`;
    const { status, text } = await this.#send(method, path, body, place);
    if (status < 200 || status >= 300) {
      const code = status === 404 ? 'not-found' : status >= 500 ? 'unavailable' : 'invalid';
      const hint = status === 401 ? ' (see --token-file and --http.config.file)' : '';
      const why = `${status} ${printable(errorTextOf(text).slice(0, SAID_MAX))}${hint}`.trim();
      throw new AppError(code, `${place}: ${why}`, { facts: { isAnswer: true, status, why } });
    }
    if (text === '' || method === 'DELETE') return undefined;
    const json = parseJson(text);
    if (json !== undefined) return json;
    const why = 'the answer is not JSON; is this the URL of an alertmanager?';
    throw new AppError('unavailable', `${place}: ${why}`, { facts: { isAnswer: true, why } });
  }

  async #send(
    method: Method,
    path: string,
    body: unknown,
    place: string,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const { http, clock, readText } = this.#parts;
    const sender = await (this.#sender ??= this.#openSender());
    const token = await (this.#token ??= this.#readToken());
    try {
      const answer = await sender.send(
        {
          method,
          url: this.#urlOf(path),
          headers: {
            Accept: 'application/json',
            'User-Agent': `tocsin/${build.version}`,
            ...(token === '' ? {} : { Authorization: `Bearer ${token}` }),
            ...(body === undefined ? {} : { 'Content-Type': 'application/json' }),
            ...(this.#connection.tenant === '' ? {} : { 'X-Scope-OrgID': this.#connection.tenant }),
          },
          body: body === undefined ? undefined : JSON.stringify(body),
          answerBytesMax: ANSWER_BYTES_MAX,
        },
        { clock, http, readSecret: readText, deadline: this.#deadline },
      );
      for (const [header, caveat] of Object.entries(CAVEATS)) {
        const names = answer.headers[header];
        if (names !== undefined) this.#parts.warn(`Warning: ${caveat}: ${printable(names)}`);
      }
      return { status: answer.status, text: decodeUtf8(answer.body) };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const why = error.message.replace(/^\w+ "<redacted>": /, '');
      const shown = error.code === 'deadline' ? `no answer within ${this.#connection.timeoutMs} ms` : why;
      throw new AppError(error.code, `${place}: ${shown}`, {
        facts: { isAnswer: true, why: shown },
        cause: error,
      });
    }
  }

  async #readToken(): Promise<string> {
    const { readText, environment } = this.#parts;
    const { tokenFile } = this.#connection;
    return (tokenFile === undefined ? (environment('TOCSIN_TOKEN') ?? '') : await readText(tokenFile)).trim();
  }

  async #openSender(): Promise<HttpSender> {
    const { readText, environment } = this.#parts;
    const file = this.#connection.httpConfigFile;
    if (file === '') return new HttpSender(readHttpConfig(undefined, {}));
    try {
      const text = await readText(file);
      const { httpConfigOf } = await import('./lazy/http-config.ts');
      return new HttpSender(httpConfigOf(text, dirname(file), environment));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      throw new CommandFailure(`--http.config.file ${file}: ${error.message}`, { cause: error });
    }
  }

  /** A server without a version, or one that does not answer, is ignored here: the call itself reports the error. */
  async #checkVersion(): Promise<void> {
    try {
      const status = (await this.#exchange('GET', 'status', undefined)) as {
        readonly versionInfo?: { readonly version?: string };
      };
      const theirs = /tocsin\.(.+)$/.exec(status.versionInfo?.version ?? '')?.[1];
      if (theirs !== undefined && theirs !== build.version)
        this.#parts.warn(`Warning: tocsin is version ${build.version}, the server is version ${theirs}`);
    } catch (error) {
      if (!(error instanceof AppError) && !(error instanceof CommandFailure)) throw error;
    }
  }
}

export const withoutPassword = (url: string): string => url.replace(/^(\w+:\/\/)[^/?#]*@/, '$1');

/** Throws AppError if the answer is not a list. */
export function listOf<T>(value: unknown, what: string): readonly T[] {
  if (!Array.isArray(value))
    throw new AppError(
      'unavailable',
      `expected a list of ${what} from the server; is this the URL of an alertmanager?`,
    );
  return value as readonly T[];
}

export const isNotFound = (error: unknown): error is AppError =>
  error instanceof AppError && error.code === 'not-found';

/** For `catch`: what the server does not have becomes undefined. */
export function ifNotFound(error: unknown): undefined {
  if (!isNotFound(error)) throw error;
}
