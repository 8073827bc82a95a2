import type { HttpTls, MaySend } from './http.ts';

/** The mail server that sends emails (smarthost). */
export interface SmtpServer {
  readonly host: string;
  readonly port: number;
  /** The host name that the client sends in HELO. */
  readonly hello: string;
  /** `required` and `if-offered` use STARTTLS. */
  readonly encryption: 'from-the-start' | 'required' | 'if-offered' | 'none';
  readonly tls?: HttpTls;
  readonly login?: SmtpLogin;
}

export interface SmtpLogin {
  readonly username: string;
  /** Used for PLAIN and LOGIN. May be empty. */
  readonly password: string;
  /** Used for CRAM-MD5. May be empty. */
  readonly secret: string;
  /** The authorization identity for PLAIN. Usually empty. */
  readonly identity: string;
}

/** The last response of the server. */
export interface SmtpAnswer {
  /** 250 if the server accepted the email. */
  readonly code: number;
  /** The error, including the text of the server. */
  readonly text: string;
  /** Errors for recipients that were rejected although the email was accepted for others. */
  readonly refused: readonly { readonly code: number; readonly text: string; readonly recipient: string }[];
}

/** Sends emails. */
export interface OutboundMail {
  /**
   * Resolves even when the server rejects the email. Rejects with AppError `unavailable` (network, TLS, no
   * possible login) or `deadline`.
   */
  send(mail: {
    readonly server: SmtpServer;
    /** Only the address, without a name. */
    readonly from: string;
    readonly to: readonly string[];
    /** Headers and body, with lines that end with CR LF. */
    readonly message: string;
    readonly timeoutMs: number;
    /**
     * Called right before the email is sent. If it returns false, nothing is sent and `send` rejects with
     * `cancelled`.
     */
    readonly maySend?: MaySend | undefined;
  }): Promise<SmtpAnswer>;
}
