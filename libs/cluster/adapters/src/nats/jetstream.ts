/** Publishes messages to a stream of NATS JetStream, which stores each of them once. */
import { jetstream } from '@nats-io/jetstream';
import { connect, credsAuthenticator, type NatsConnection } from '@nats-io/transport-node';
import { AppError, messageOf } from '@tocsin/kernel';

interface JetStreamOptions {
  /** URLs like `nats://host:4222` or `tls://user:password@host:4222` of servers in the same cluster. */
  readonly servers: readonly string[];
  /** Returns the content of a `.creds` file, or '' without one. It is called for each new connection. */
  readonly credentials: () => Promise<string>;
}

export interface JetStreamPublisher {
  /**
   * Resolves when the stream has stored the message. The stream ignores messages whose `id` it already has. Rejects
   * with AppError: `unavailable` (network), `deadline`, or `precondition` if no stream takes the subject.
   */
  publish(message: {
    readonly subject: string;
    readonly id: string;
    readonly text: string;
    readonly timeoutMs: number;
  }): Promise<void>;
  close(): Promise<void>;
}

/** Connects when the first message is published. */
export function jetStreamPublisher({ credentials, servers }: JetStreamOptions): JetStreamPublisher {
  let connecting: Promise<NatsConnection> | undefined;
  const open = async (timeout: number): Promise<NatsConnection> => {
    const creds = await credentials();
    const [user, pass] = loginOf(servers);
    return connect({
      servers: servers.map(withoutLogin),
      name: 'tocsin-events',
      maxReconnectAttempts: -1,
      ignoreAuthErrorAbort: true,
      timeout,
      ...(user === '' ? {} : { user, pass }),
      ...(creds === '' ? {} : { authenticator: credsAuthenticator(Buffer.from(creds)) }),
    });
  };
  return {
    publish: async ({ id, subject, text, timeoutMs }) => {
      try {
        connecting ??= open(timeoutMs).catch((error: unknown) => {
          connecting = undefined;
          throw error;
        });
        const connection = await connecting;
        await jetstream(connection, { timeout: timeoutMs }).publish(subject, text, { msgID: id });
      } catch (error) {
        throw publishError(error, subject);
      }
    },
    close: async () => {
      const connection = await connecting?.catch(() => undefined);
      await connection?.close();
    },
  };
}

function publishError(error: unknown, subject: string): AppError {
  const text = messageOf(error);
  if (/no responders|503|not enabled/i.test(text))
    return new AppError(
      'precondition',
      `no stream takes the subject ${subject}; switch JetStream on, and create a stream, for example with: nats stream add EVENTS --subjects='${subject}'`,
    );
  return new AppError(/timeout/i.test(text) ? 'deadline' : 'unavailable', `nats: ${text}`, { cause: error });
}

/** The client does not read user and password from URLs. */
function loginOf(servers: readonly string[]): readonly [user: string, password: string] {
  const url = servers.map((server) => new URL(server)).find(({ username }) => username !== '');
  return [decodeURIComponent(url?.username ?? ''), decodeURIComponent(url?.password ?? '')];
}

function withoutLogin(server: string): string {
  const { host, protocol } = new URL(server);
  return `${protocol}//${host}`;
}
