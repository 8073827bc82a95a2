/** Functions for addresses, like `SplitHostPort`, `JoinHostPort` and `ParseIP` in Go's net package. */
import { parseIp } from '@tocsin/wire';

/** Undefined unless the text is `host:port`. For `[::1]:80` the host has no brackets. */
export function splitHostPort(address: string): readonly [host: string, port: string] | undefined {
  const colon = address.lastIndexOf(':');
  if (colon < 0) return undefined;
  const port = address.slice(colon + 1);
  let host = address.slice(0, colon);
  if (address.startsWith('[')) {
    const close = address.indexOf(']');
    if (close < 0 || close + 1 !== colon) return undefined;
    host = address.slice(1, close);
    if (/[[\]]/.test(address.slice(1, close)) || /[[\]]/.test(port)) return undefined;
    return [host, port];
  }
  return host.includes(':') || /[[\]]/.test(address) ? undefined : [host, port];
}

export const joinHostPort = (host: string, port: string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

export const isIp = (text: string): boolean => !text.includes('%') && parseIp(text) !== undefined;
