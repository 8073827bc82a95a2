/**
 * A client may send a mask back to keep a secret that it cannot read. If it could change the address at the same time,
 * the next notification would deliver the secret to it. The same goes for a proxy, and for what TLS trusts.
 */
import type { JsonValue } from '@tocsin/settings';

/** Matches the paths of the settings that decide who receives a request. Their names may be written in any case. */
const DESTINATIONS = [
  '(api_?|app_|endpoint|broker|token_|webhook_)?url(_file)?|kafkaRestProxy|smarthost|address',
  'region|(topic|target|role)_arn|phone_number|profile|external_id',
  'proxy_url|no_proxy|proxy_from_environment|follow_redirects',
  '(require|force_implicit)_tls|insecure_?skip_?verify|caCertificate|ca(_file)?|server_name|m(in|ax)_version',
];
const DESTINATION = new RegExp(`(^|\\.)(${DESTINATIONS.join('|')})$`, 'i');

/** A name with dots must not pass for a nested setting. */
export const encodePath = (path: readonly string[]): string =>
  path.map((name) => (/^\w+$/.test(name) ? name : JSON.stringify(name))).join('.');

/** Returns the values by their paths. Forms and Terraform send empty values for settings that they do not use. */
export function leavesOf(
  value: JsonValue,
  path: readonly string[] = [],
): readonly (readonly [string, JsonValue])[] {
  // For `require_tls`, false is not the default.
  if (value === null || value === '' || (value === false && !/_tls$/i.test(path.at(-1) ?? ''))) return [];
  if (typeof value !== 'object') return [[encodePath(path), value]];
  return Object.entries(value).flatMap(([name, each]) => leavesOf(each, [...path, name]));
}

/** Returns the paths of the settings that differ. */
export function changedSettings(before: JsonValue, after: JsonValue): readonly string[] {
  const [left, right] = [new Map(leavesOf(before)), new Map(leavesOf(after))];
  return [...new Set([...left.keys(), ...right.keys()])].filter((path) => left.get(path) !== right.get(path));
}

export const isDestination = (path: string): boolean => DESTINATION.test(path);

export const hasLogin = (address: string): boolean => /\/\/[^/?#]*@/.test(address);
