import { AppError, type ServerAddress } from '@tocsin/kernel';

export type BackendKind = 'alertmanager' | 'scheduler';

export interface BackendUrl extends ServerAddress {
  readonly cluster: string;
  readonly kind: BackendKind;
  /** Whether each address of the host is a backend. */
  readonly isDiscovered: boolean;
  /** The route prefix of the backend, like `/alertmanager`, or empty. */
  readonly prefix: string;
}

const FORM =
  /^(?:(?<cluster>\w[\w.-]*)=)?(?<dns>dns\+)?(?<scheme>https?):\/\/(?:(?<name>[\w.-]+)|\[(?<ip>[\da-fA-F:.]+)\])(?::(?<port>\d+))?(?<path>\/[\w./~%-]*)?$/;

/** Reads `[CLUSTER=][dns+]http[s]://HOST[:PORT][/PREFIX]`. Throws AppError `invalid`, which names the flag. */
export function parseBackendUrl(kind: BackendKind, text: string): BackendUrl {
  if (text.includes('@'))
    throw AppError.invalid(
      `--${kind}.url: expected a URL without user and password; each caller's login is passed on`,
    );
  const { cluster = 'default', dns, ip, name, path = '', port, scheme } = FORM.exec(text)?.groups ?? {};
  const host = name ?? ip;
  const number = Number(port ?? (scheme === 'https' ? 443 : 80));
  if (host === undefined || number < 1 || number > 65_535)
    throw AppError.invalid(
      `--${kind}.url=${text}: expected http://HOST:PORT, or dns+http://NAME:PORT for all addresses of a name, optionally after CLUSTER=`,
    );
  return {
    cluster,
    kind,
    host,
    port: number,
    tlsName: scheme === 'https' ? host : undefined,
    isDiscovered: dns !== undefined,
    prefix: path.replace(/\/+$/, ''),
  };
}

export const addressOf = ({ host, port, prefix }: BackendUrl): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}${prefix}`;
