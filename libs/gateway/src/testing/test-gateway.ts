/** Runs the gateway in virtual time, on a network whose servers the test controls. */
import { VirtualThread, VirtualWorld } from '@tocsin/cluster-core/testing';
import {
  noTracer,
  NotSentError,
  seededRandom,
  withReplicaReport,
  type ForwardedRequest,
  type Forwarding,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type SharedEdits,
  type Timers,
} from '@tocsin/kernel';
import { captureLogger, captureMeter, type CaptureMeter } from '@tocsin/kernel/testing';
import { encodeUtf8 } from '@tocsin/wire';
import { json } from '../answers.ts';
import { startGateway, type Gateway } from '../gateway.ts';

export class TestServer {
  /** A server that is `hung` accepts connections but answers nothing. */
  state: 'up' | 'down' | 'hung' = 'up';
  isTocsin = true;
  edits: SharedEdits | undefined;
  notLoaded: readonly string[] = [];
  cell: (() => { readonly name: string; readonly revision: number }) | undefined;
  /** All requests except health checks. */
  readonly received: ForwardedRequest[] = [];
  readonly checks: ForwardedRequest[] = [];
  cancelled = 0;
  /** By default a server answers with its name. */
  answer: HttpHandler = () => json(this.name);
  answerCheck: HttpHandler = () => json('OK');
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  receive(sent: ForwardedRequest): Forwarding {
    const isCheck = sent.target.includes('/-/ready');
    let cancel = (): void => undefined;
    const response = new Promise<HttpResponse>((resolve, reject) => {
      if (this.state === 'down') throw new NotSentError('connection refused');
      (isCheck ? this.checks : this.received).push(sent);
      cancel = () => {
        if (!isCheck) this.cancelled++;
        reject(new Error('no answer'));
      };
      if (this.state === 'hung') return;
      const plain = isCheck ? this.answerCheck : this.answer;
      const handler = this.isTocsin
        ? withReplicaReport(plain, {
            name: this.name,
            version: '1.0',
            edits: this.edits,
            cell: this.cell,
            notLoaded: () => this.notLoaded,
          })
        : plain;
      Promise.resolve(handler({ ...sent, ...parsed(sent.target) })).then(resolve, reject);
    });
    return { response, cancel };
  }
}

function parsed(target: string): Pick<HttpRequest, 'path' | 'query'> {
  const [path = '', search = ''] = target.split('?');
  const pairs = [...search.matchAll(/([^&=]+)=([^&]*)/g)];
  return {
    path: decodeURIComponent(path),
    query: pairs.map(([, name = '', value = '']) => [name, decodeURIComponent(value)]),
  };
}

export class TestGateway {
  readonly world: VirtualWorld;
  readonly timers: Timers;
  readonly meter: CaptureMeter = captureMeter();
  readonly logger: ReturnType<typeof captureLogger> = captureLogger();
  /** The addresses behind each DNS name. */
  readonly names: Map<string, readonly string[]> = new Map();
  readonly #servers = new Map<string, TestServer>();
  #service: Gateway | undefined;

  /** `turn` is one turn of `setImmediate`. */
  constructor(turn: () => Promise<void>) {
    this.world = new VirtualWorld({ seed: 1, turn });
    this.timers = new VirtualThread(this.world, 'gateway').timers;
  }

  get service(): Gateway {
    if (this.#service === undefined) throw new Error('the gateway was not started');
    return this.#service;
  }

  server(host: string): TestServer {
    const server = this.#servers.get(host) ?? new TestServer(host);
    this.#servers.set(host, server);
    return server;
  }

  async start(alertmanagerUrls: readonly string[], schedulerUrls: readonly string[] = []): Promise<void> {
    const page = '<script id="data" type="application/json"></script>';
    this.#service = await this.settled(
      startGateway({
        alertmanagerUrls,
        schedulerUrls,
        version: '1.0',
        files: new Map([['index.html', encodeUtf8(page)]]),
        clock: this.world.clock,
        timers: this.timers,
        random: seededRandom(1),
        logger: this.logger,
        meter: this.meter,
        tracer: noTracer,
        forward: (request) => this.server(request.server.host).receive(request),
        resolve: async (name) => this.names.get(name) ?? Promise.reject(new Error('no such name')),
        identityHeaders: ({ identity }, processIds) => ({
          'tocsin-identity': [identity?.method ?? 'anonymous', ...processIds].join(' '),
        }),
      }),
    );
  }

  /** Lets time pass until the request is answered. `tookMs` is virtual time. */
  request(
    method: string,
    rawUrl: string,
    more: Partial<HttpRequest> = {},
  ): Promise<HttpResponse & { readonly tookMs: number }> {
    const startedAt = this.world.clock.mono();
    const answer = this.service.http({
      method,
      rawUrl,
      ...parsed(rawUrl),
      headers: {},
      body: new Uint8Array(),
      ...more,
    });
    return this.settled(
      Promise.resolve(answer).then((response) => ({
        tookMs: this.world.clock.mono() - startedAt,
        ...response,
      })),
    );
  }

  async settled<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.world.runUntil(() => isSettled, 600_000);
    return promise;
  }
}
