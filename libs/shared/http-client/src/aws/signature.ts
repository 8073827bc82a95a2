/**
 * Signs requests with AWS Signature Version 4
 * (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html).
 */
import type { WallMs } from '@tocsin/kernel';
import { compareUtf8, hmacSha256, hmacSha256Bytes, sha256Hex } from '@tocsin/wire';
import { uriEscape } from '../form.ts';
import { decodePart, escapePath, parseHttpUrl } from '../http-url.ts';

export type AwsCredentials = Readonly<{
  accessKey: string;
  secretKey: string;
  /** Only set for temporary credentials; otherwise ''. */
  sessionToken: string;
}>;

export interface AwsRequest {
  readonly method: string;
  readonly url: string;
  /** The headers to sign. `Host` and the headers that we add are signed, too. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array;
  readonly region: string;
  readonly service: string;
}

/** Returns the headers to add to the request. Throws AppError `invalid` for an invalid URL. */
export function signatureHeaders(
  { method, url, headers, body, region, service }: AwsRequest,
  { accessKey, secretKey, sessionToken }: AwsCredentials,
  now: WallMs,
): Readonly<Record<string, string>> {
  const time = new Date(now).toISOString().replace(/[-:]|\.\d+/g, '');
  const date = time.slice(0, 8);
  const added = {
    'X-Amz-Date': time,
    ...(sessionToken === '' ? {} : { 'X-Amz-Security-Token': sessionToken }),
  };
  const { scheme, host, path: pathAndQuery } = parseHttpUrl(url);
  const [path = '/', query = ''] = pathAndQuery.split('?');
  const signed = Object.entries({ ...headers, ...added, Host: withoutUsualPort(scheme, host) })
    .map(([name, value]) => [name.toLowerCase(), value.trim()] as const)
    .toSorted(([a], [b]) => compareUtf8(a, b));
  const names = signed.map(([name]) => name).join(';');
  const request = [
    method,
    escapePath(path),
    canonicalQuery(query),
    ...signed.map(([name, value]) => `${name}:${value}`),
    '',
    names,
    sha256Hex(body),
  ].join('\n');
  const scope = `${date}/${region}/${service}/aws4_request`;
  const text = ['AWS4-HMAC-SHA256', time, scope, sha256Hex(request)].join('\n');
  const key = [date, region, service, 'aws4_request'].reduce<string | Uint8Array>(
    hmacSha256Bytes,
    `AWS4${secretKey}`,
  );
  const credential = `Credential=${accessKey}/${scope}`;
  return {
    ...added,
    Authorization: `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=${names}, Signature=${hmacSha256(key, text)}`,
  };
}

/** Escapes each name and value in the same way, and sorts by name and then by value. */
const canonicalQuery = (query: string): string =>
  [...query.matchAll(/([^&=]+)=?([^&]*)/g)]
    .map(([, name = '', value = '']) => [uriEscape(decodePart(name)), uriEscape(decodePart(value))] as const)
    .toSorted(([a, x], [b, y]) => compareUtf8(a, b) || compareUtf8(x, y))
    .map((pair) => pair.join('='))
    .join('&');

const withoutUsualPort = (scheme: string, host: string): string =>
  host.replace(scheme === 'https' ? /:443$/ : /:80$/, '');
