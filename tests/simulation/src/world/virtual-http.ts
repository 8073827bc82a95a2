/** Implements `OutboundHttp` over the virtual network, with servers inside the simulation. */
import type { VirtualNetwork, VirtualThread, VirtualWorld } from '@tocsin/cluster-core/testing';
import { AppError, outdatedError } from '@tocsin/kernel';
import type { HostPort, OutboundHttp } from '@tocsin/kernel';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';

export interface WebRequest {
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  readonly body: string;
  readonly from: HostPort;
}

export type WebAnswer =
  | {
      readonly status: number;
      readonly body?: string;
      readonly headers?: Readonly<Record<string, string>>;
      readonly afterMs?: number;
    }
  | 'hang'
  | 'reset';

export type WebServer = (request: WebRequest) => WebAnswer;

const RETRY_MS = 200;

export class VirtualWeb {
  readonly #world: VirtualWorld;
  readonly #network: VirtualNetwork;
  /** Servers by host name, without port. */
  readonly #servers = new Map<string, WebServer>();

  constructor(world: VirtualWorld, network: VirtualNetwork) {
    this.#world = world;
    this.#network = network;
  }

  serve(host: string, server: WebServer): void {
    this.#servers.set(host, server);
  }

  client(thread: VirtualThread, from: HostPort): OutboundHttp {
    return {
      send: ({ url, headers, body, timeoutMs, maySend }) =>
        new Promise((resolve, reject) => {
          if (maySend?.() === false) return reject(outdatedError());
          const [, host = '', path = '/'] = /^https?:\/\/([^/?]+)([^?]*)/.exec(url) ?? [];
          const fail = (code: 'unavailable' | 'deadline', why: string): void => {
            cancel();
            thread.deliver(() => reject(new AppError(code, why)));
          };
          let isAnswered = false;
          const late = (): void =>
            isAnswered ? undefined : fail('deadline', `${host}: no answer within ${timeoutMs} ms`);
          // Like in transport/http, data that has already arrived is read first.
          const cancel = thread.timers.after(timeoutMs, () => void thread.arrivals.after(0, late));
          const text = body === undefined ? '' : typeof body === 'string' ? body : decodeUtf8(body);
          this.#travel(from, host, () => {
            const server = this.#servers.get(host);
            if (server === undefined) return fail('unavailable', `${host}: connection refused`);
            const answer = server({ path, headers, body: text, from });
            if (answer === 'hang') return;
            if (answer === 'reset') return fail('unavailable', `${host}: connection reset`);
            this.#world.timers.after(answer.afterMs ?? 0, () =>
              this.#travel(host, from, () =>
                thread.deliver(() => {
                  cancel();
                  isAnswered = true;
                  resolve({
                    status: answer.status,
                    headers: answer.headers ?? {},
                    body: encodeUtf8(answer.body ?? ''),
                  });
                }),
              ),
            );
          });
        }),
    };
  }

  /** Like TCP, delays the data while the network is interrupted. */
  #travel(from: string, to: string, arrive: () => void, delayMs: number = this.#network.delayMs()): void {
    this.#world.timers.after(delayMs, () =>
      this.#network.isCut(from, to) ? this.#travel(from, to, arrive, RETRY_MS) : arrive(),
    );
  }
}
