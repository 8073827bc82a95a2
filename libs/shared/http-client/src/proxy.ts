/**
 * Chooses the proxy for a request (tests/conformance/spec/integrations.md 3). With `proxy_url` alone, all requests use it.
 * With `no_proxy` or a proxy from the environment, some targets can be excluded, and localhost always is.
 */
import { AppError, commaSeparated } from '@tocsin/kernel';
import type { JsonSettings } from '@tocsin/settings';
import { parseIp } from '@tocsin/wire';
import type { HttpUrl } from './http-url.ts';
import type { HttpConfigDeps } from './context.ts';

export interface Proxy {
  /** The proxies for http and https targets; '' for none. */
  readonly http: string;
  readonly https: string;
  /** Targets that do not use the proxy. Undefined means that all do, even localhost. */
  readonly except: readonly string[] | undefined;
  /** Headers of CONNECT requests. */
  readonly connectHeaders: Readonly<Record<string, readonly string[]>>;
}

/** Returns undefined if no proxy is configured. Throws AppError `invalid`. */
export function readProxy(settings: JsonSettings, { environment }: HttpConfigDeps): Proxy | undefined {
  const url = settings.string('proxy_url');
  const noProxy = settings.string('no_proxy');
  const isFromEnvironment = settings.boolean('proxy_from_environment', false);
  const connectHeaders = readConnectHeaders(settings);
  if (isFromEnvironment) {
    if (url !== undefined || noProxy !== undefined) {
      throw AppError.invalid(`${settings.at('proxy_from_environment')} excludes proxy_url and no_proxy`);
    }
    if (environment === undefined) {
      throw AppError.invalid(
        `${settings.at('proxy_from_environment')} is not supported by this receivers service`,
      );
    }
    const of = (name: string): string => environment(name.toUpperCase()) ?? environment(name) ?? '';
    return {
      http: of('http_proxy'),
      https: of('https_proxy'),
      except: entriesOf(of('no_proxy')),
      connectHeaders,
    };
  }
  if (url === undefined) return undefined;
  if (!/^(https?|socks5h?):\/\/./i.test(url)) {
    throw AppError.invalid(`${settings.at('proxy_url')}: expected http://host:port, https://… or socks5://…`);
  }
  return {
    http: url,
    https: url,
    except: noProxy === undefined ? undefined : entriesOf(noProxy),
    connectHeaders,
  };
}

function readConnectHeaders(settings: JsonSettings): Proxy['connectHeaders'] {
  const headers = settings.object('proxy_connect_header');
  if (headers === undefined) return {};
  return Object.fromEntries(headers.keys.map((name) => [name, headers.strings(name)]));
}

const entriesOf = (list: string): readonly string[] => commaSeparated(list.toLowerCase());

/** Returns the URL of the proxy for this target, or undefined if it needs none. */
export function proxyFor(proxy: Proxy | undefined, url: HttpUrl): string | undefined {
  if (proxy === undefined) return undefined;
  const chosen = proxy[url.scheme];
  if (chosen === '' || (proxy.except !== undefined && isExcepted(proxy.except, url))) return undefined;
  // Environment variables may contain a host without a scheme.
  return chosen.includes('://') ? chosen : `http://${chosen}`;
}

function isExcepted(except: readonly string[], url: HttpUrl): boolean {
  const { host, port } = splitHost(url);
  const ip = parseIp(host);
  if (host === 'localhost' || (ip !== undefined && isLoopback(ip))) return true;
  return except.some((entry) => {
    if (entry === '*') return true;
    if (ip !== undefined && entry.includes('/')) return isInNetwork(ip, entry);
    const [, name = entry, entryPort = ''] =
      /^(.*?)(?::(\d+))?$/.exec(parseIp(entry) === undefined ? entry : '') ?? [];
    if (entryPort !== '' && entryPort !== port) return false;
    if (ip !== undefined)
      return parseIp((name === '' ? entry : name).replace(/^\[|\]$/g, ''))?.join() === ip.join();
    if (name.startsWith('*.') || name.startsWith('.')) return host.endsWith(name.replace(/^\*/, ''));
    return host === name || host.endsWith(`.${name}`);
  });
}

function splitHost(url: HttpUrl): { readonly host: string; readonly port: string } {
  const [, bracketed, plain = '', port] = /^(?:\[([^\]]*)\]|([^:]*))(?::(\d+))?$/.exec(url.host) ?? [];
  return { host: bracketed ?? plain, port: port ?? (url.scheme === 'https' ? '443' : '80') };
}

const isLoopback = (ip: Uint8Array): boolean =>
  ip.length === 4 ? ip[0] === 127 : ip.every((byte, index) => byte === (index === 15 ? 1 : 0));

/** `network` looks like `10.0.0.0/8`. Returns false if it is invalid. */
export function isInNetwork(ip: Uint8Array, network: string): boolean {
  const [address = '', bitsText = ''] = network.split('/');
  const base = parseIp(address);
  const bits = Number(bitsText);
  if (base === undefined || base.length !== ip.length || !/^\d+$/.test(bitsText) || bits > base.length * 8)
    return false;
  return base.every((byte, index) => {
    const inByte = Math.max(0, Math.min(8, bits - index * 8));
    const mask = (0xff << (8 - inByte)) & 0xff;
    return (byte & mask) === ((ip[index] ?? 0) & mask);
  });
}
