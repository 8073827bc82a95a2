/**
 * A client may send a mask back to keep a secret that it cannot read. If it could change the address at the same time,
 * the next notification would deliver the secret to it. The same goes for a proxy, and for what TLS trusts.
 */
import type { JsonValue } from '@tocsin/settings';

/** Matches the paths of the settings that decide who receives a request. Their names may be written in any case. */
const DESTINATIONS = [
  '(api_?|endpoint|broker|token_)?url|kafkaRestProxy|smarthost|region',
  'proxy_url|no_proxy|proxy_from_environment',
  '(require|force_implicit)_tls|insecure_?skip_?verify|caCertificate|ca(_file)?|server_name',
];
const DESTINATION = new RegExp(`(^|\\.)(${DESTINATIONS.join('|')})$`, 'i');

const encodeName = (name: string): string => (/^\w+$/.test(name) ? name : JSON.stringify(name));

/** Returns the values by their paths. Forms and Terraform send empty values for settings that they do not use. */
function leavesOf(value: JsonValue, path: readonly string[] = []): readonly (readonly [string, JsonValue])[] {
  // For `require_tls`, false is not the default.
  if (value === null || value === '' || (value === false && !/_tls$/i.test(path.at(-1) ?? ''))) return [];
  // A name with dots must not pass for a nested setting.
  if (typeof value !== 'object') return [[path.map(encodeName).join('.'), value]];
  return Object.entries(value).flatMap(([name, each]) => leavesOf(each, [...path, name]));
}

/** Returns the paths of the settings that differ. */
export function changedSettings(before: JsonValue, after: JsonValue): readonly string[] {
  const [left, right] = [new Map(leavesOf(before)), new Map(leavesOf(after))];
  return [...new Set([...left.keys(), ...right.keys()])].filter((path) => left.get(path) !== right.get(path));
}

export const isDestination = (path: string): boolean => DESTINATION.test(path);

export const hasLogin = (address: string): boolean => /\/\/[^/?#]*@/.test(address);

/**
 * A contact point for e-mail inherits the login of the global section, even if it names another server. Returns an error
 * if it does both. `rendered` is the text of the configuration.
 */
export function inheritedLoginError(
  { settings, type }: { readonly settings: Readonly<Record<string, JsonValue>>; readonly type: string },
  rendered: string,
): string | undefined {
  const moved = changedSettings({}, settings).filter(isDestination);
  if (type.trim().toLowerCase() !== 'email' || moved.length === 0) return undefined;
  const missing = ['auth_password', 'auth_secret'].filter((name) => {
    const own = settings[name];
    const isInherited = new RegExp(`^ +smtp_${name}(_file)?:`, 'm').test(rendered);
    return isInherited && (typeof own !== 'string' || own === '');
  });
  if (missing.length === 0) return undefined;
  return `${missing.join(', ')}: expected a value, found none; with its own ${moved.join(', ')}, a contact point does not get the login of the global section`;
}
