/** The mail server and login to use, from the settings of a receiver or of this program. */
import { readTlsConfig, tlsOf, type TlsConfig } from '@tocsin/http-client';
import { AppError, type SmtpServer } from '@tocsin/kernel';
import { JsonSettings, portNumber } from '@tocsin/settings';
import type { mailServerSettings } from '../integrations/email/settings.ts';
import type { SendContext } from '../integration.ts';
import type { ValuesOf } from '../settings-values.ts';

/** Files are read whenever mail is sent. */
export interface MailServer extends Omit<SmtpServer, 'tls'> {
  readonly tls: TlsConfig | undefined;
  /** For example `Name <address>`. */
  readonly from: string;
}

export function mailServerOf(settings: ValuesOf<typeof mailServerSettings>): MailServer {
  const { tls_config: tls, auth_username: username } = settings;
  const address = mailAddressOf(settings.smarthost);
  const isImplicit = settings.force_implicit_tls ?? address.port === IMPLICIT_TLS_PORT;
  return {
    ...address,
    from: settings.from,
    hello: settings.hello,
    encryption: isImplicit ? 'from-the-start' : settings.require_tls === false ? 'none' : 'required',
    tls: tls === undefined ? undefined : readTlsConfig(JsonSettings.of(tls, 'tls_config')),
    ...(username === ''
      ? {}
      : {
          login: {
            username,
            password: settings.auth_password,
            secret: settings.auth_secret,
            identity: settings.auth_identity,
          },
        }),
  };
}

/** The port on which mail servers use TLS from the start. */
export const IMPLICIT_TLS_PORT = 465;

/** Parses `host:port`. Throws AppError `invalid` if there is no such port. */
export function mailAddressOf(smarthost: string): Pick<SmtpServer, 'host' | 'port'> {
  const [, bracketed, plain = '', name = ''] = /^(?:\[([^\]]*)\]|([^:]*)):(.*)$/.exec(smarthost) ?? [];
  const port = portNumber(name);
  if (port === undefined)
    throw AppError.invalid(`smarthost ${smarthost}: unknown port ${JSON.stringify(name)}`);
  return { host: bracketed ?? plain, port };
}

/** Rejects with AppError if a file cannot be read. */
export async function smtpServerOf(
  { tls, hello, encryption, login, host, port }: MailServer,
  context: SendContext,
): Promise<SmtpServer> {
  const server = { hello, encryption, ...(login === undefined ? {} : { login }), host, port };
  return tls === undefined ? server : { ...server, tls: await tlsOf(tls, context) };
}
