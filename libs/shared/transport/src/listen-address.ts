import { AppError, type HostPort } from '@tocsin/kernel';
import { portNumber } from '@tocsin/settings';

interface ListenAddress {
  /** Empty for all IPv6 and IPv4 addresses of the machine. */
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port`, `[ipv6]:port` or `:port`. Throws AppError `invalid`, which quotes the text. */
export function parseListenAddress(text: string): ListenAddress {
  const match = /^(?:\[([0-9A-Fa-f:.%\w]+)\]|([^:[\]/\s]*)):([\w-]+)$/.exec(text);
  const port = portNumber(match?.[3] ?? '');
  if (match === null || port === undefined) {
    throw AppError.invalid(
      `invalid listen address ${JSON.stringify(text)}: expected host:port, [ipv6]:port or :port with a port up to 65535`,
      { address: text },
    );
  }
  return { host: match[1] ?? match[2] ?? '', port };
}

/** Tells whether only this machine can reach a listener at `host`. An empty host means all addresses. */
export const isLoopbackHost = (host: string): boolean =>
  /^(?:localhost|127(?:\.\d{1,3}){3}|::1)$/i.test(host);

/** Puts an IPv6 address in brackets. */
export const hostPort = (host: string, port: number): HostPort =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
