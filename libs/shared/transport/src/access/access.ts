/**
 * @module transport/access
 *
 * Finds out who sent a request, and attaches their grants. Whether these are enough is decided later, when the route
 * is known (`guarded` in the kernel).
 *
 * The first of these names the caller: the gateway's signed header, a password of `--web.config.file`, a token of the
 * security file, the headers of a trusted proxy, a token of the OpenID provider, and a session. A wrong token is
 * refused instead of ignored, so that its owner notices. Everybody else is anonymous, even on loopback, where a proxy
 * may be the one that connects.
 *
 * The grants come from the security file of this service. Only if it has none, those that the gateway sent are used.
 *
 * Why: docs/design/security.md
 */
import { randomUUID } from 'node:crypto';
import { isIP } from 'node:net';
import {
  AppError,
  BODY_BYTES,
  commaSeparated,
  isSignedIn,
  requireOwnOrigin,
  unnamed,
  type AuditRecord,
  type AuditTrail,
  type Clock,
  type HttpHandler,
  type HttpRequest,
  type Identity,
  type Logger,
  type RouteAccess,
  type WallMs,
} from '@tocsin/kernel';
import type { FreshFiles } from '../fresh-files.ts';
import { openSecrets } from '../secret/cluster-secret.ts';
import { ENDED_SESSIONS_PATH, EndedSessions, type AskBackends } from './ended-sessions.ts';
import {
  IDENTITY_HEADER,
  plainIdentity,
  signCaller,
  UsedSignatures,
  verifyCaller,
  type Call,
  type Caller,
  type ForwardedCaller,
} from './forwarded-identity.ts';
import { receiveRecords, RECORDS_PATH, sendRecords } from './forwarded-records.ts';
import { grantsOf, openPolicy, requireKnownHost, type Policy } from './policy.ts';
import { isSetByReceiver } from './receiver-requests.ts';
import { SignIn } from './sign-in.ts';
import { Signer } from './signed-value.ts';
import { readBasic } from '../web/passwords.ts';
import { hashOfToken } from './tokens.ts';

interface AccessOptions {
  /** An empty path means that there is no such file. */
  readonly settings: { readonly securityFile: string; readonly clusterSecretFile: string };
  /** The address that people open, without a slash at the end. */
  readonly externalUrl: string;
  readonly trail: AuditTrail;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Only the gateway has backends. */
  readonly askBackends?: AskBackends | undefined;
}

/** A request before its body is read. Its identity is the one that the connection or `--web.config.file` gives. */
export interface Arrival extends Caller, Pick<HttpRequest, 'method' | 'path' | 'query' | 'headers'> {
  /** `--web.config.file` has users, and the request has no valid password. */
  readonly lacksPassword: boolean;
}

/** `password` means that the client should be asked for one, and `misdirected` that the gateway signed for another process. */
type Refusal = AppError | 'password' | 'misdirected';

export interface Admitted extends ForwardedCaller {
  /** Resolves with false when the session has ended, the token was revoked, or a grant has changed. */
  readonly isStillValid?: () => Promise<boolean>;
}

export type Admission = Admitted | { readonly refusal: Refusal; readonly isSlowed: boolean };

/** Rejects with AppError `invalid`, which names the file and its errors. */
export async function openAccess(options: AccessOptions): Promise<Access> {
  const { clusterSecretFile: path, securityFile } = options.settings;
  return new Access(
    options,
    securityFile === '' ? undefined : await openPolicy(securityFile, options.logger),
    path === '' ? undefined : await openSecrets(path, (secrets) => new Signer(secrets), options.logger),
  );
}

const ANONYMOUS = unnamed('anonymous');

export class Access {
  readonly trail: AuditTrail;
  /** The gateway signs identities for this ID. */
  readonly processId: string = randomUUID();
  readonly #options: AccessOptions;
  readonly #policy: FreshFiles<Policy> | undefined;
  readonly #signer: FreshFiles<Signer> | undefined;
  readonly #ended: EndedSessions;
  readonly #used = new UsedSignatures();
  #lastSignIn: SignIn | undefined;

  constructor(options: AccessOptions, policy?: FreshFiles<Policy>, signer?: FreshFiles<Signer>) {
    this.trail = options.trail;
    this.#options = options;
    this.#policy = policy;
    this.#signer = signer;
    this.#ended = new EndedSessions({ ...options, signer: () => signer?.value });
  }

  /** Tells whether `admit` has anything to do for a request that `--web.config.file` says nothing about. */
  isNeeded(headers: HttpRequest['headers']): boolean {
    return this.#policy !== undefined || headers[IDENTITY_HEADER] !== undefined;
  }

  /** Identifies the caller, or refuses the request and records that. */
  async admit(arrival: Arrival): Promise<Admission> {
    const arrivedAt = this.#options.clock.wall();
    const decision = await this.#decide(arrival, arrivedAt);
    const { address } = decision;
    if ('refusal' in decision)
      return {
        refusal: decision.refusal,
        isSlowed: this.#recordRefusal({ ...arrival, address }, decision.refusal),
      };
    // The gateway itself repeats a read if its connection was closed. After this answer, it signs the request again.
    if (!this.#used.use(decision)) return { refusal: 'misdirected', isSlowed: false };
    const { binding, identity } = decision;
    const isStillValid = async (): Promise<boolean> => {
      const now = await this.#decide(arrival, arrivedAt);
      return 'identity' in now && textOf(now.identity) === textOf(identity);
    };
    return { address, identity, binding, isStillValid };
  }

  /** The gateway's signature only has to be valid when a request arrives, however long its answer lasts. */
  async #decide(
    given: Arrival,
    arrivedAt: WallMs,
  ): Promise<ForwardedCaller | { address: string; refusal: Refusal }> {
    const [policy, signer] = await Promise.all([this.#policy?.latest(), this.#signer?.latest()]);
    let arrival = given;
    try {
      const header = given.headers[IDENTITY_HEADER];
      const forwarded = header === undefined ? undefined : verifyCaller(signer, header, given, arrivedAt);
      const binding = forwarded?.binding;
      if (binding?.processIds.includes(this.processId) === false)
        return { address: given.address, refusal: 'misdirected' };
      if (forwarded !== undefined) arrival = behindGateway(given, forwarded);
      if (policy === undefined)
        return arrival.lacksPassword
          ? { address: arrival.address, refusal: 'password' }
          : { binding, ...arrival };
      const isFromProxy = isTrustedProxy(policy, forwarded?.address ?? given.address, given.headers);
      if (isFromProxy) arrival = behindProxy(arrival);
      const identity = await this.#identify(policy, arrival, isFromProxy);
      return needsPassword(arrival, identity)
        ? { address: arrival.address, refusal: 'password' }
        : { address: arrival.address, identity, binding };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { address: arrival.address, refusal: error };
    }
  }

  /** Returns the route of a request if it is one below `/auth/` that has a body. */
  routeOf({ path }: HttpRequest): RouteAccess | undefined {
    return path === RECORDS_PATH || path === ENDED_SESSIONS_PATH
      ? { right: 'administer', bodyBytesMax: BODY_BYTES.list }
      : undefined;
  }

  /** Answers the routes below `/auth/`. Returns undefined for all others, and without an OpenID provider. */
  answer(request: HttpRequest): ReturnType<HttpHandler> | undefined {
    if (request.path === RECORDS_PATH)
      return receiveRecords(request, this.#signer?.value, this.#options.clock.wall());
    if (request.path === ENDED_SESSIONS_PATH) return this.#ended.answer(request);
    return this.#signIn?.answer(request);
  }

  /** Sends audit records to an alertmanager through `proxy`, if there is a cluster secret. Rejects with AppError. */
  async forwardRecords(proxy: HttpHandler, records: readonly AuditRecord[]): Promise<void> {
    const signer = await this.#signer?.latest();
    if (signer !== undefined) await sendRecords(proxy, signer, records, this.#options.clock.wall());
  }

  /** Returns the value of `IDENTITY_HEADER` for a call to a backend on behalf of the sender of a request. */
  sign(
    { address = '', identity = ANONYMOUS }: Pick<HttpRequest, 'address' | 'identity'>,
    call: Call,
  ): string {
    // Requests without a login do not pass `admit`, which would look for a new secret.
    void this.#signer?.latest();
    return signCaller(this.#signer?.value, { address, identity }, call, this.#options.clock.wall());
  }

  get #signIn(): SignIn | undefined {
    const policy = this.#policy?.value;
    if (policy?.oidc === undefined) return undefined;
    if (this.#lastSignIn?.policy === policy) return this.#lastSignIn;
    // Replicas without a cluster secret still share the client secret.
    const fallback = new Signer([Buffer.from(policy.clientSecret)]);
    const signer = (): Signer => this.#signer?.value ?? fallback;
    return (this.#lastSignIn = new SignIn(policy, policy.oidc, {
      ...this.#options,
      signer,
      ended: this.#ended,
    }));
  }

  async #identify(policy: Policy, arrival: Arrival, isFromProxy: boolean): Promise<Identity> {
    const { headers, identity: known } = arrival;
    const found = known.name === '' ? await this.#authenticate(policy, headers, isFromProxy) : known;
    // A gateway that sends grants has made these checks, with the name by which people know it.
    if (known.grants === undefined) {
      const { externalUrl } = this.#options;
      // A page of an attacker has no credentials. Prometheus has, and must not lose alerts over a missing name.
      const hasCredentials = found.name !== '' && found.method !== 'proxy' && 'authorization' in headers;
      if (!hasCredentials) requireKnownHost(policy, headers, externalUrl);
      requireOwnOrigin(arrival, externalUrl);
    }
    const canSignIn = policy.oidc !== undefined || known.canSignIn === true;
    return {
      name: found.name,
      method: found.method,
      groups: found.groups,
      grants: grantsOf(policy, found),
      canSignIn,
    };
  }

  async #authenticate(policy: Policy, headers: Arrival['headers'], isFromProxy: boolean): Promise<Identity> {
    const [, token] = /^bearer +(.*)$/i.exec(headers['authorization'] ?? '') ?? [];
    // cortextool and mimirtool send their `--key` as a password, with the tenant as the user.
    const secret = token ?? readBasic(headers['authorization'])?.[1];
    const name = secret === undefined ? undefined : policy.tokenNames.get(hashOfToken(secret));
    if (name !== undefined) return { name, method: 'token', groups: [] };
    const proxied = isFromProxy ? userOfProxy(policy, headers) : undefined;
    if (proxied !== undefined) return proxied;
    const signIn = this.#signIn;
    if (token === undefined) return (await signIn?.sessionOf(headers)) ?? ANONYMOUS;
    if (signIn !== undefined && token.split('.').length === 3) return (await signIn.provider()).verify(token);
    throw new AppError('unauthenticated', 'the token is unknown or was revoked');
  }

  /** Returns whether the answer should be slowed down. */
  #recordRefusal({ address, headers, method, path }: Arrival, refusal: Refusal): boolean {
    // Browsers first try without a password, which is no failure.
    if (refusal === 'password' && !('authorization' in headers)) return false;
    // The gateway has not noticed a restart yet, and sends the request again.
    if (refusal === 'misdirected') return false;
    const reason = refusal === 'password' ? 'wrong user or password' : refusal.message;
    const source = { address, headers };
    this.trail.record(source, {
      tenant: '',
      action: 'authenticate',
      object: `${method} ${path}`,
      result: 'refused',
      reason,
    });
    return this.trail.isRefusedOften(source);
  }
}

const textOf = (identity: Identity): string => JSON.stringify(plainIdentity(identity));

/** A password that the gateway has only passed on still counts. The gateway's own certificate or address does not. */
function behindGateway(arrival: Arrival, { address, identity }: Caller): Arrival {
  const isNamedHere =
    arrival.identity.method === 'password' && !isSignedIn(identity) && identity.grants === undefined;
  return {
    ...arrival,
    address: address === '' ? arrival.address : address,
    identity: isNamedHere ? arrival.identity : identity,
    lacksPassword: arrival.lacksPassword && identity.name === '',
  };
}

const isTrustedProxy = ({ proxy }: Policy, address: string, headers: Arrival['headers']): boolean =>
  proxy !== undefined &&
  !isSetByReceiver(headers, [proxy.userHeader, proxy.groupsHeader, 'x-forwarded-for']) &&
  isIP(address) !== 0 &&
  proxy.from.check(address, isIP(address) === 4 ? 'ipv4' : 'ipv6');

/** Only the last entry was written by the proxy. The client may have invented the others. */
function behindProxy(arrival: Arrival): Arrival {
  const address = arrival.headers['x-forwarded-for']?.split(',').at(-1)?.trim() ?? '';
  return isIP(address) === 0 ? arrival : { ...arrival, address };
}

function userOfProxy({ proxy }: Policy, headers: Arrival['headers']): Identity | undefined {
  // Proxies send UTF-8, but Node.js reads headers as Latin-1.
  const read = (header = ''): string => Buffer.from(headers[header] ?? '', 'latin1').toString();
  const name = read(proxy?.userHeader);
  const groups = commaSeparated(read(proxy?.groupsHeader));
  return name === '' ? undefined : { name, method: 'proxy', groups };
}

/** Where there are other ways in, a browser is only asked for a password at `/?password`. */
function needsPassword({ headers, lacksPassword, query }: Arrival, identity: Identity): boolean {
  if (!lacksPassword || isSignedIn(identity)) return false;
  if ('authorization' in headers || query.some(([name]) => name === 'password')) return true;
  return identity.canSignIn !== true && identity.grants?.length === 0;
}
