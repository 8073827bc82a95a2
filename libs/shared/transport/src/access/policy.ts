/** Loads the security file with the files that it names, and applies it to callers. */
import { dirname, resolve } from 'node:path';
import { AppError, isKnownHost, messageOf, type Grant, type Identity, type Logger } from '@tocsin/kernel';
import { readTextFile, readYaml } from '@tocsin/runtime';
import { FreshFiles } from '../fresh-files.ts';
import { readSecurityFile, type SecurityFile } from './security-file.ts';
import { readHashes } from './tokens.ts';

export interface Policy extends SecurityFile {
  /** The names of the tokens, by their hashes. */
  readonly tokenNames: ReadonlyMap<string, string>;
  readonly clientSecret: string;
}

/** Rejects with AppError `invalid`, which names the file and its errors. */
export function openPolicy(path: string, logger: Logger): Promise<FreshFiles<Policy>> {
  const read = (text: string, files: string[]): Promise<Policy> =>
    load(readSecurityFile(readYaml(text)), path, files, logger);
  return FreshFiles.open({
    what: 'security file',
    flag: '--security.file',
    path,
    read,
    logger,
    checkIntervalMs: 500,
  });
}

async function load(file: SecurityFile, path: string, files: string[], logger: Logger): Promise<Policy> {
  const read = (name: string): Promise<string> => {
    const full = resolve(dirname(path), name);
    files.push(full);
    return readTextFile(full);
  };
  const clientSecret = file.oidc === undefined ? '' : (await read(file.oidc.clientSecretFile)).trim();
  if (file.oidc !== undefined && clientSecret === '')
    throw AppError.invalid(`oidc.client_secret_file: ${file.oidc.clientSecretFile} is empty`);
  const tokenNames = new Map<string, string>();
  for (const { hashFile, name } of file.tokens) {
    try {
      for (const hash of readHashes(await read(hashFile))) tokenNames.set(hash, name);
    } catch (cause) {
      if (!(cause instanceof AppError) || cause.code !== 'not-found')
        throw AppError.invalid(`hash_file ${hashFile}: ${messageOf(cause)}`);
      // Anyone who deletes the file wants to revoke the token. The last valid version would still accept it.
      logger.warn('A token is refused, because its hash_file does not exist', { name, file: hashFile });
    }
  }
  return { ...file, tokenNames, clientSecret };
}

const ADMIN: Grant = { role: 'admin', tenants: 'all', matchers: [] };

/**
 * Addresses match in any case. Other names, such as `sub`, may differ only in case and belong to two people. Only ASCII
 * is folded, because `toLowerCase` turns the Kelvin sign into a k.
 */
const folded = (name: string): string =>
  name.includes('@') ? name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : name;

export function grantsOf(policy: Policy, { groups, method, name }: Identity): readonly Grant[] {
  if (method === 'password') return [ADMIN];
  if (method === 'token')
    return policy.tokens.filter((token) => token.name === name).map(({ grant }) => grant);
  if (name === '') return policy.anonymous;
  const own = policy.grants.filter(
    (each) =>
      each.users.some((user) => folded(user) === folded(name)) ||
      each.groups.some((group) => groups.includes(group)),
  );
  return [...own.map(({ grant }) => grant), ...policy.anonymous];
}

type Headers = Readonly<Record<string, string>>;

/** Throws AppError `permission` for a name that an attacker may have pointed to this server (DNS rebinding). */
export function requireKnownHost({ hosts }: Policy, { host = '' }: Headers, externalUrl: string): void {
  if (isKnownHost(host, { externalUrl, hosts })) return;
  const name = host.toLowerCase().replace(/:\d+$/, '');
  throw new AppError(
    'permission',
    `Host: ${JSON.stringify(name.slice(0, 253))} is unknown; expected the host of --web.external-url, or one of "hosts" in the security file`,
  );
}
