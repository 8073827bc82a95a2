/** A real HTTP server with a security file. It answers viewers with their name and scope, and `/watch` never ends. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  AuditTrail,
  formatScope,
  guarded,
  type AppendOnlyStore,
  type HttpHandler,
  type LogFacts,
} from '@tocsin/kernel';
import { captureLogger, type CaptureLogger } from '@tocsin/kernel/testing';
import { nodeTimers, systemRandom } from '@tocsin/runtime';
import { request, type Dispatcher } from 'undici';
import { openAccess, type Access } from '../access/access.ts';
import type { AskBackends } from '../access/ended-sessions.ts';
import { serveHttp } from '../http/server.ts';

export const EXTERNAL_URL = 'https://alerts.example.org';
type Texts = Readonly<Record<string, string>>;

export interface SecuredServer {
  readonly access: Access;
  readonly address: string;
  readonly dir: string;
  readonly logger: CaptureLogger;
  /** Moves the clocks. */
  skip(ms: number): void;
  write(files: Texts): void;
  audited(): readonly LogFacts[];
  send(path: string, headers?: Texts, body?: string): Promise<Dispatcher.ResponseData>;
  /** Returns the status and the text of the answer. With a body, the request is a POST. */
  ask(headers?: Texts, body?: string): Promise<string>;
  stop(): Promise<void>;
}

const ENDLESS: AsyncIterable<string> = {
  [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }),
};

const answer: HttpHandler = ({ identity, path, scope }) =>
  path === '/watch'
    ? { status: 200, headers: { 'Content-Type': 'text/event-stream' }, body: ENDLESS }
    : {
        status: 200,
        headers: {},
        body: `${identity?.method ?? ''} ${identity?.name ?? ''} ${formatScope(scope)}`,
      };

export interface Surroundings {
  readonly askBackends?: AskBackends;
  readonly store?: AppendOnlyStore<'audit'>;
}

/** The files `security` and `secret` are used if they are given. */
export async function startSecuredServer(
  files: Texts,
  { askBackends, store }: Surroundings = {},
): Promise<SecuredServer> {
  const dir = mkdtempSync(join(tmpdir(), 'tocsin-access-'));
  const write = (texts: Texts): void => {
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(dir, name), text);
  };
  write(files);
  let skippedMs = 0;
  const logger = captureLogger();
  const clock = { wall: () => Date.now() + skippedMs, mono: () => performance.now() + skippedMs };
  const trail = new AuditTrail({
    replica: 'one',
    store,
    clock,
    logger,
    timers: nodeTimers(),
    random: systemRandom(),
  });
  const pathOf = (name: string): string => (name in files ? join(dir, name) : '');
  const settings = { securityFile: pathOf('security'), clusterSecretFile: pathOf('secret') };
  const access = await openAccess({
    settings,
    externalUrl: EXTERNAL_URL,
    askBackends,
    trail,
    clock,
    logger,
  });
  const route = { right: 'view', scope: 'checked' } as const;
  const handler: HttpHandler = (each) => guarded(route, each, answer, '');
  const server = await serveHttp({
    addresses: ['127.0.0.1:0'],
    maxBodyBytes: 1e6,
    getConcurrency: 2,
    access,
    handler,
    routeOf: () => route,
    logger,
  });
  const send: SecuredServer['send'] = (path, headers = {}, body) =>
    request(`http://${server.addresses.join()}${path}`, {
      headers,
      ...(body === undefined ? {} : { method: 'POST', body }),
    });
  return {
    access,
    address: server.addresses.join(),
    dir,
    logger,
    write,
    send,
    skip: (ms) => void (skippedMs += ms),
    audited: () => logger.lines.map(({ facts }) => facts).filter((facts) => facts['audit'] === true),
    ask: (headers, text) =>
      send('/', headers, text).then(async ({ body, statusCode }) =>
        `${statusCode} ${await body.text()}`.trim(),
      ),
    stop: () => Promise.all([server.stop(0), trail.stop()]).then(() => rmSync(dir, { recursive: true })),
  };
}
