/**
 * Chooses the login method for a mail server: the first one in the order of the server for which the
 * configuration has credentials.
 */
import { AppError, type SmtpLogin } from '@tocsin/kernel';

interface Login {
  readonly method: 'PLAIN' | 'LOGIN' | 'CRAM-MD5';
  readonly credentials: { readonly user: string; readonly pass: string };
}

interface LoginPlace {
  readonly host: string;
  readonly isEncrypted: boolean;
}

const LOCAL: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);

/** Alertmanager ignores a login that is only offered as `AUTH=LOGIN`, so its users may have a wrong one configured. */
export const isLoginOptional = (ehlo: string): boolean => !/^250[ -]AUTH /im.test(ehlo);

/**
 * `ehlo` is the response of the server. Returns undefined when it offers no login. Throws AppError
 * `unavailable` when no method is possible.
 */
export function chooseLogin(
  ehlo: string,
  { username, password, secret }: SmtpLogin,
  { host, isEncrypted }: LoginPlace,
): Login | undefined {
  // Alertmanager reads only the last of several lines, so its methods come first.
  const lines = [...ehlo.matchAll(/^250[ -]AUTH[ =](.*)$/gim)]
    .map(([, methods = '']) => methods)
    .toReversed();
  if (lines.length === 0) return undefined;
  const offered = new Set(lines.join(' ').trim().toUpperCase().split(/\s+/));
  const missing: string[] = [];
  for (const method of offered) {
    if (method === 'CRAM-MD5') {
      if (secret !== '') return { method, credentials: { user: username, pass: secret } };
      missing.push('missing secret for CRAM-MD5 auth mechanism');
    }
    if (method === 'PLAIN' || method === 'LOGIN') {
      if (password === '') missing.push(`missing password for ${method} auth mechanism`);
      else if (method === 'PLAIN' && !isEncrypted && !LOCAL.has(host))
        throw new AppError('unavailable', 'unencrypted connection: the password is not sent in the clear');
      else return { method, credentials: { user: username, pass: password } };
    }
  }
  const why = missing.length === 0 ? `unknown auth mechanism: ${[...offered].join(' ')}` : missing.join('; ');
  throw new AppError('unavailable', `find auth mechanism: ${why}`);
}
