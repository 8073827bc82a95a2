/**
 * @module transport/grpc/mutual-tls
 *
 * Mutual TLS on the client side. Both sides complete the handshake with any certificate and check it
 * afterwards. If one side aborted the handshake instead, the other side could not log what is wrong.
 */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { ChannelCredentials, credentials as grpcCredentials, type experimental } from '@grpc/grpc-js';
import type { ServiceName } from '@tocsin/contracts';
import { messageOf } from '@tocsin/kernel';
import type { FreshFiles } from '../fresh-files.ts';
import { serviceNameOf, type Credentials } from '../secret/certificates.ts';
import type { GrpcSecurity } from './security.ts';

/** Both sides are services of Tocsin, so only the newest version is needed. */
export const TLS_OPTIONS = { minVersion: 'TLSv1.3', ALPNProtocols: ['h2'] } as const;

const HANDSHAKE_MS = 10_000;

type Connector = experimental.SecureConnector;

export class MutualTlsCredentials extends ChannelCredentials {
  readonly #security: GrpcSecurity;
  readonly #files: FreshFiles<Credentials>;
  readonly #server: ServiceName;
  #context: { readonly of: Credentials; readonly secure: SecureContext } | undefined;

  /** `server` is the service name that the other side must have. */
  constructor(security: GrpcSecurity, files: FreshFiles<Credentials>, server: ServiceName) {
    super();
    this.#security = security;
    this.#files = files;
    this.#server = server;
  }

  _isSecure(): boolean {
    return true;
  }

  _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(
    ...[, , callCredentials]: Parameters<ChannelCredentials['_createSecureConnector']>
  ): Connector {
    const calls = callCredentials ?? grpcCredentials.createEmpty();
    return {
      waitForReady: async () => void (await this.#files.latest()),
      connect: (socket) => this.#connect(socket),
      getCallCredentials: () => calls,
      destroy: () => undefined,
    };
  }

  async #connect(socket: Socket): ReturnType<Connector['connect']> {
    const { remoteAddress: host = '', remotePort: port = 0 } = socket;
    try {
      return { socket: await this.#handshake(socket), secure: true };
    } catch (cause) {
      const address = `${host}:${port}`;
      const { isInsecure } = this.#security;
      const message = isInsecure
        ? 'Connected without TLS, as --grpc.insecure allows'
        : 'Cannot connect to another service';
      this.#security.report(message, address, messageOf(cause));
      if (!isInsecure) throw cause;
      const unencrypted = await connected(host, port);
      this.#security.trackUnencrypted(unencrypted, address);
      return { socket: unencrypted, secure: false };
    }
  }

  #handshake(socket: Socket): Promise<TLSSocket> {
    const { hint, unknown } = this.#security.words;
    const { uriPrefix } = this.#files.value;
    return new Promise((resolve, reject) => {
      const secured = connectTls({
        ...TLS_OPTIONS,
        socket,
        secureContext: this.#secureContext(),
        rejectUnauthorized: false,
        // Certificates contain no host names. The service name is checked below instead.
        checkServerIdentity: () => undefined,
      });
      const fail = (why: string): void => {
        clearTimeout(timer);
        reject(new Error(why));
      };
      const timer = setTimeout(() => {
        socket.destroy();
        fail(`no TLS handshake within ${HANDSHAKE_MS} ms`);
      }, HANDSHAKE_MS);
      secured.once('error', () => fail(`the other side does not use TLS; ${hint}`));
      secured.once('secureConnect', () => {
        clearTimeout(timer);
        const serviceName = serviceNameOf(secured.getPeerCertificate(), uriPrefix);
        if (secured.authorized && serviceName === this.#server) return resolve(secured);
        // The connection is closed gracefully, so that our certificate arrives and the other side can log the
        // problem as well.
        secured.end();
        fail(
          secured.authorized
            ? `expected ${this.#server}, found ${serviceName ?? 'a certificate without a service name'}; correct the address`
            : `${unknown}; ${hint}`,
        );
      });
    });
  }

  #secureContext(): SecureContext {
    const { value } = this.#files;
    if (this.#context?.of !== value) this.#context = { of: value, secure: createSecureContext(value) };
    return this.#context.secure;
  }
}

const connected = (host: string, port: number): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = connectTcp({ host, port, noDelay: true }, () => resolve(socket));
    socket.once('error', reject);
  });
