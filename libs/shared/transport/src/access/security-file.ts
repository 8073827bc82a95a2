/** Parses `--security.file` (docs/guides/access.md). Unknown fields are errors, so that no typo widens a grant. */
import { BlockList, isIP } from 'node:net';
import { AppError, ROLES, type Grant, type Role } from '@tocsin/kernel';
import { parseMatcher } from '@tocsin/model';
import { Field, type DocNode } from '@tocsin/settings';
import { isLoopbackHost } from '../listen-address.ts';

export interface OidcSettings {
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecretFile: string;
  readonly userClaim: string;
  readonly groupsClaim: string;
  /** If false, an address counts as a name unless the provider calls it unverified. */
  readonly requiresEmailVerified: boolean;
  /** Tokens for the API must be issued for this audience. */
  readonly audience: string;
  /** If empty, the usual scopes are requested. */
  readonly scopes: readonly string[];
}

interface ProxySettings {
  /** The names of both headers are in lower case. */
  readonly userHeader: string;
  readonly groupsHeader: string;
  readonly from: BlockList;
}

export interface SecurityFile {
  readonly oidc: OidcSettings | undefined;
  readonly proxy: ProxySettings | undefined;
  readonly tokens: readonly { readonly name: string; readonly hashFile: string; readonly grant: Grant }[];
  /** What everybody may do: one grant or none. */
  readonly anonymous: readonly Grant[];
  readonly grants: readonly {
    readonly users: readonly string[];
    readonly groups: readonly string[];
    readonly grant: Grant;
  }[];
  /** Further names of this server, in lower case. */
  readonly hosts: readonly string[];
}

/** Throws AppError `invalid`, which lists all errors with their lines. */
export function readSecurityFile(document: DocNode): SecurityFile {
  const root = Field.root(document);
  // A file is empty for a moment while it is overwritten, which must not lock everybody out.
  if (root.isNull) root.fail('the file is empty; expected oidc, proxy, tokens or anonymous');
  const fields = root.object(['oidc', 'proxy', 'tokens', 'anonymous', 'grants', 'hosts']) ?? {};
  const file = {
    oidc: fields.oidc && oidcOf(fields.oidc),
    proxy: fields.proxy && proxyOf(fields.proxy),
    tokens: tokensOf(fields.tokens?.items() ?? []),
    anonymous: anonymousOf(fields.anonymous),
    grants: (fields.grants?.items() ?? []).map(personalGrantOf),
    hosts: listOf(fields.hosts, hostOf),
  };
  root.errors.throwIfAny();
  return file;
}

const required = (parent: Field, name: string, field: Field | undefined): string =>
  (field?.string() || parent.fail(`${name} is required`)) ?? '';

/** An empty list is an error: `matchers: []` may come from a broken template, and would allow everything. */
function listOf<T>(field: Field | undefined, parse: (text: string) => T): readonly T[] {
  const items = field?.items();
  if (items?.length === 0) field?.fail('expected at least one entry, found none');
  return items?.flatMap((item) => item.parsed(parse) ?? []) ?? [];
}

const unexpected = (wanted: string, found: string): AppError =>
  AppError.invalid(`expected ${wanted}, found ${JSON.stringify(found)}`);

/** Tells whether nobody on the network can read what is sent to this URL. */
export function isProtectedUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { hostname, protocol } = new URL(text);
  return protocol === 'https:' || (protocol === 'http:' && isLoopbackHost(hostname.replace(/^\[|\]$/g, '')));
}

function oidcOf(field: Field): OidcSettings {
  const fields =
    field.object([
      'issuer',
      'client_id',
      'client_secret_file',
      'user_claim',
      'groups_claim',
      'require_email_verified',
      'audience',
      'scopes',
    ]) ?? {};
  const issuer = required(field, 'issuer', fields.issuer);
  if (!isProtectedUrl(issuer)) fields.issuer?.fail(unexpected('an https URL', issuer).message);
  const clientId = required(field, 'client_id', fields.client_id);
  return {
    issuer,
    clientId,
    clientSecretFile: required(field, 'client_secret_file', fields.client_secret_file),
    userClaim: fields.user_claim?.string() || 'email',
    groupsClaim: fields.groups_claim?.string() || 'groups',
    requiresEmailVerified: fields.require_email_verified?.boolean() ?? true,
    audience: fields.audience?.string() || clientId,
    scopes: listOf(fields.scopes, String),
  };
}

function proxyOf(field: Field): ProxySettings {
  const fields = field.object(['user_header', 'groups_header', 'from']) ?? {};
  if (fields.from === undefined) field.fail('from is required, because anyone can send headers');
  const from = new BlockList();
  for (const { address, bits, family } of listOf(fields.from, networkOf))
    from.addSubnet(address, bits, family);
  return {
    userHeader: required(field, 'user_header', fields.user_header).toLowerCase(),
    groupsHeader: fields.groups_header?.string()?.toLowerCase() ?? '',
    from,
  };
}

function networkOf(text: string): { address: string; bits: number; family: 'ipv4' | 'ipv6' } {
  const [, address = '', bits = ''] = /^(.+)\/(\d{1,3})$/.exec(text) ?? [];
  const version = isIP(address);
  if (version === 0 || Number(bits) > (version === 4 ? 32 : 128))
    throw unexpected('a network like 10.0.0.5/32', text);
  return { address, bits: Number(bits), family: version === 4 ? 'ipv4' : 'ipv6' };
}

function hostOf(text: string): string {
  if (/^(?:\*\.)?[\w.-]+$/.test(text)) return text.toLowerCase();
  throw unexpected('a name without a port, like alerts.example.org or *.example.org', text);
}

function roleOf(text: string): Role {
  const role = ROLES.find((each) => each === text);
  if (role === undefined) throw unexpected(`one of ${ROLES.join(', ')}`, text);
  return role;
}

const GRANT_FIELDS = ['role', 'tenants', 'matchers', 'read_secrets'] as const;

function grantOf(parent: Field, fields: Partial<Record<(typeof GRANT_FIELDS)[number], Field>>): Grant {
  if (fields.role === undefined) parent.fail('role is required');
  const role = fields.role?.parsed(roleOf) ?? 'viewer';
  if (role === 'sender') fields.matchers?.fail('a sender cannot be limited by labels; use tenants');
  const readsSecrets = fields.read_secrets?.boolean();
  if (readsSecrets !== undefined && (role !== 'editor' || fields.matchers !== undefined))
    fields.read_secrets?.fail(
      'expected the role editor without matchers; admins always read secrets, and others never',
    );
  const tenants =
    fields.tenants === undefined ? [role === 'admin' ? '*' : ''] : listOf(fields.tenants, String);
  return {
    role,
    tenants: tenants.includes('*') ? 'all' : tenants,
    matchers: listOf(fields.matchers, (text) => parseMatcher(text, 'utf8').matcher),
    ...(readsSecrets === true && { readsSecrets }),
  };
}

const anonymousOf = (field: Field | undefined): readonly Grant[] =>
  field === undefined || field.string() === 'none'
    ? []
    : [{ ...grantOf(field, { role: field }), isForEveryone: true }];

function tokensOf(items: readonly Field[]): SecurityFile['tokens'] {
  const names = new Set<string>();
  return items.map((item) => {
    const fields = item.object(['name', 'hash_file', ...GRANT_FIELDS]) ?? {};
    const name = required(item, 'name', fields.name);
    if (names.has(name)) fields.name?.fail(`another token has the name ${JSON.stringify(name)}`);
    names.add(name);
    return { name, hashFile: required(item, 'hash_file', fields.hash_file), grant: grantOf(item, fields) };
  });
}

function personalGrantOf(item: Field): SecurityFile['grants'][number] {
  const fields = item.object(['groups', 'users', ...GRANT_FIELDS]) ?? {};
  if (fields.groups === undefined && fields.users === undefined) item.fail('groups or users is required');
  return {
    users: listOf(fields.users, String),
    groups: listOf(fields.groups, String),
    grant: grantOf(item, fields),
  };
}
