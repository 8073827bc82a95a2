/**
 * @module transport/smtp/smtp-out
 *
 * Sends emails to mail servers. nodemailer implements the protocol, but the login method is chosen in
 * `login.ts`, to get the same one as Alertmanager. Connections are kept open for a moment, because alerts
 * come in bursts.
 */
import { connect, type Socket } from 'node:net';
import {
  AppError,
  messageOf,
  outdatedError,
  type OutboundMail,
  type SmtpAnswer,
  type SmtpServer,
} from '@tocsin/kernel';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { Firewall } from '../firewall.ts';
import { tlsOptionsOf } from '../tls/options.ts';
import { chooseLogin, isLoginOptional } from './login.ts';
import { avoidPipelining, skipBanner } from './tolerant-connection.ts';

/** Servers close idle sessions after some minutes, or after ten seconds when they are overloaded. */
const IDLE_MS = 5_000;
const IDLE_SESSIONS_MAX = 64;
const ANSWER_BYTES_MAX = 64 * 1024;

export interface OutboundMailClient extends OutboundMail {
  /** Closes idle sessions. */
  close(): void;
}

type Mail = Parameters<OutboundMail['send']>[0];

export const outboundMail = (firewall?: Firewall): OutboundMailClient => new SmtpOut(firewall);

class SmtpOut implements OutboundMailClient {
  readonly #firewall: Firewall | undefined;
  readonly #idle = new IdleSessions();

  constructor(firewall: Firewall | undefined) {
    this.#firewall = firewall;
  }

  async send(mail: Mail): Promise<SmtpAnswer> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), mail.timeoutMs);
    try {
      return await this.#send(mail, late.signal);
    } catch (cause) {
      if (!late.signal.aborted) throw toAppError(cause, mail.server);
      throw new AppError(
        'deadline',
        `SMTP: the server did not accept the email within ${mail.timeoutMs} ms`,
        { cause },
      );
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    this.#idle.close();
  }

  async #send(mail: Mail, signal: AbortSignal): Promise<SmtpAnswer> {
    const kept = this.#idle.take(mail.server);
    if (kept !== undefined) {
      try {
        const answer = await this.#deliver(kept, mail, signal);
        // Some servers limit the mails of a session, so only the refusal of a new session counts.
        if (answer.code === 250) return answer;
      } catch (error) {
        // The server may have closed the session in the meantime, so a new one is tried.
        if (signal.aborted) throw error;
      }
    }
    return this.#deliver(await Session.dial(mail.server, signal, this.#firewall), mail, signal);
  }

  async #deliver(session: Session, mail: Mail, signal: AbortSignal): Promise<SmtpAnswer> {
    const end = (): void => session.end();
    signal.addEventListener('abort', end, { once: true });
    try {
      await session.open();
      if (mail.maySend?.() === false) throw outdatedError();
      const answer = await session.send(mail);
      this.#idle.keep(mail.server, session);
      return answer;
    } catch (error) {
      end();
      const refusal = refusalOf(error);
      if (refusal === undefined) throw error;
      return refusal;
    } finally {
      signal.removeEventListener('abort', end);
    }
  }
}

/** Sessions are only reused for the same server and login. */
class IdleSessions {
  /** The oldest session comes first. */
  readonly #sessions = new Map<Session, { readonly key: string; readonly timer: NodeJS.Timeout }>();

  take(server: SmtpServer): Session | undefined {
    const key = JSON.stringify(server);
    for (const [session, kept] of this.#sessions) {
      if (kept.key !== key) continue;
      this.#forget(session);
      if (session.isOpen) return session;
    }
    return undefined;
  }

  keep(server: SmtpServer, session: Session): void {
    const timer = setTimeout(() => this.#end(session), IDLE_MS);
    timer.unref();
    this.#sessions.set(session, { key: JSON.stringify(server), timer });
    const [oldest] = this.#sessions.keys();
    if (this.#sessions.size > IDLE_SESSIONS_MAX && oldest !== undefined) this.#end(oldest);
  }

  close(): void {
    for (const session of this.#sessions.keys()) this.#end(session);
  }

  #end(session: Session): void {
    this.#forget(session);
    session.quit();
  }

  #forget(session: Session): void {
    clearTimeout(this.#sessions.get(session)?.timer);
    this.#sessions.delete(session);
  }
}

type Done<T> = (error: Error | null | undefined, value?: T) => void;

class Session {
  readonly #server: SmtpServer;
  readonly #connection: SMTPConnection;
  #isReady = false;
  /** Why an optional login has failed. */
  #loginError: Error | undefined;

  private constructor(server: SmtpServer, socket: Socket) {
    const { host, hello, encryption, tls, login } = server;
    this.#server = server;
    this.#connection = new SMTPConnection({
      host,
      name: hello,
      connection: socket,
      secure: encryption === 'from-the-start',
      requireTLS: encryption === 'required',
      ignoreTLS: encryption === 'none',
      tls: encryption === 'none' ? {} : tlsOptionsOf(tls ?? {}, host),
      maxResponseSize: ANSWER_BYTES_MAX,
      socketCloseTimeout: 1_000,
      // The PLAIN method of nodemailer does not support an identity.
      ...(login === undefined || login.identity === ''
        ? {}
        : { customAuth: { PLAIN: plainFor(login.identity) } }),
    });
    skipBanner(this.#connection);
    // An error while the session is idle closes it. Without this listener, it would end the process.
    this.#connection.on('error', () => undefined);
  }

  /** Connects with the resolver of the system. nodemailer would use its own. */
  static async dial(
    server: SmtpServer,
    signal: AbortSignal,
    firewall: Firewall | undefined,
  ): Promise<Session> {
    const { host, port } = server;
    firewall?.check(host);
    const lookup = firewall === undefined ? {} : { lookup: firewall.lookup };
    const socket = connect({ host, port, signal, ...lookup });
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve).once('error', reject);
    });
    try {
      return new Session(server, socket);
    } catch (error) {
      socket.destroy();
      throw error;
    }
  }

  get isOpen(): boolean {
    return !this.#connection.destroyed;
  }

  /** Performs greeting, encryption and login, if that has not been done yet. */
  async open(): Promise<void> {
    if (this.#isReady) return;
    await this.#step<void>((done) => this.#connection.connect(done));
    avoidPipelining(this.#connection);
    const { login, host } = this.#server;
    this.#isReady = true;
    if (login === undefined) return;
    const place = { host, isEncrypted: this.#connection.secure };
    const ehlo = String(this.#connection.lastServerResponse);
    try {
      const chosen = chooseLogin(ehlo, login, place);
      if (chosen !== undefined) await this.#step<boolean>((done) => this.#connection.login(chosen, done));
    } catch (error) {
      if (!(error instanceof Error) || !this.isOpen || !isLoginOptional(ehlo)) throw error;
      this.#loginError = error;
    }
  }

  async send({ from, to, message }: Mail): Promise<SmtpAnswer> {
    // The size is not announced, because some servers refuse the parameter although they offer it.
    const envelope = { from, to: [...to], use8BitMime: true };
    const sent = await this.#step<SMTPConnection.SentMessageInfo>((done) =>
      this.#connection.send(envelope, message, done),
    ).catch((error: unknown) => {
      // A server that refuses for good probably needs the login, so the failure of the login says more.
      throw (refusalOf(error)?.code ?? 0) >= 500 ? (this.#loginError ?? error) : error;
    });
    return {
      code: 250,
      text: sent?.response ?? '',
      refused: (sent?.rejectedErrors ?? []).map((error) => ({
        code: error.responseCode ?? 0,
        text: textOf(error),
        recipient: error.recipient ?? '',
      })),
    };
  }

  quit(): void {
    this.#connection.quit();
  }

  end(): void {
    this.#connection.close();
  }

  /** Runs one command. nodemailer reports some failures by events and others by the callback. */
  #step<T>(run: (done: Done<T>) => void): Promise<T | undefined> {
    const connection = this.#connection;
    return new Promise((resolve, reject) => {
      const settle = (error: Error | null | undefined, value?: T): void => {
        connection.off('error', settle);
        connection.off('end', ended);
        if (error === undefined || error === null) resolve(value);
        else reject(error);
      };
      // The last response of the server is processed a moment later.
      const ended = (): void =>
        void setImmediate(() => settle(new Error('the server closed the connection')));
      connection.once('error', settle);
      connection.once('end', ended);
      run(settle);
    });
  }
}

const plainFor =
  (identity: string): SMTPConnection.CustomAuthenticationHandlers[string] =>
  async ({ auth, sendCommand }) => {
    const { user, pass } = auth.credentials;
    const token = Buffer.from([identity, user, pass].join('\0')).toString('base64');
    const { status } = await sendCommand(`AUTH PLAIN ${token}`);
    if (status !== 235) throw new Error('Invalid login');
  };

/** Returns the response of the server, if the error contains one. */
function refusalOf(error: unknown): SmtpAnswer | undefined {
  const { responseCode, code } = error as SMTPConnection.SMTPError;
  if (responseCode === undefined || code === 'ETLS') return undefined;
  return { code: responseCode, text: textOf(error), refused: [] };
}

/** Many servers do not repeat the address that they refuse, so it is added. */
function textOf(error: unknown): string {
  const { recipient, rejected = recipient === undefined ? [] : [recipient] } =
    error as SMTPConnection.SMTPError;
  return rejected.length === 0 ? messageOf(error) : `${messageOf(error)} (for ${rejected.join(', ')})`;
}

function toAppError(cause: unknown, { host, port }: SmtpServer): AppError {
  if (cause instanceof AppError) return cause;
  const { code, responseCode } = cause as SMTPConnection.SMTPError;
  const text =
    code === 'ETLS' && responseCode !== undefined
      ? `'require_tls' is true (default) but "${host}:${port}" does not advertise the STARTTLS extension`
      : messageOf(cause);
  return new AppError('unavailable', `SMTP: ${text}`, { cause });
}
