/**
 * @module transport/access/sign-in
 *
 * Signs people in and out with OpenID Connect. Both a sign-in that is under way and the session are
 * signed cookies. So any replica can finish what another has begun, and people stay signed in while the provider or
 * the database is unreachable. A session holds name and groups, but no roles, so a changed grant applies at once.
 * Only sessions that were ended early are remembered (`ended-sessions.ts`).
 */
import { createHash } from 'node:crypto';
import {
  AppError,
  messageOf,
  Router,
  unnamed,
  type AuditTrail,
  type Clock,
  type HttpRequest,
  type HttpResponse,
  type Identity,
  type Logger,
  type Route,
  type SignInError,
} from '@tocsin/kernel';
import { SESSION_LIFETIME_MS, type EndedSessions } from './ended-sessions.ts';
import type { Challenge, OpenIdProvider } from './openid-provider.ts';
import type { Policy } from './policy.ts';
import { isProtectedUrl, type OidcSettings } from './security-file.ts';
import type { Signer } from './signed-value.ts';

const SESSION = { name: 'tocsin_session', lifetimeMs: SESSION_LIFETIME_MS };
const ATTEMPT = { name: 'tocsin_sign_in', lifetimeMs: 15 * 60_000 };
type Cookie = typeof SESSION;

/** Browsers drop cookies above 4,096 bytes, and base64 adds a third. */
const COOKIE_CONTENT_MAX = 2_400;

interface Attempt extends Challenge {
  /** The page to return to, relative to the first page. */
  readonly next: string;
}

interface Deps {
  readonly externalUrl: string;
  readonly signer: () => Signer;
  readonly ended: EndedSessions;
  readonly trail: AuditTrail;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Answer = (request: HttpRequest) => Promise<HttpResponse> | HttpResponse;

export class SignIn {
  readonly policy: Policy;
  readonly #oidc: OidcSettings;
  readonly #deps: Deps;
  readonly #router = new Router<Route & { readonly answer: Answer }>([
    { method: 'GET', path: '/auth/sign-in', right: 'public', answer: (request) => this.#begin(request) },
    { method: 'GET', path: '/auth/callback', right: 'public', answer: (request) => this.#finish(request) },
    { method: 'POST', path: '/auth/sign-out', right: 'public', answer: (request) => this.#signOut(request) },
  ]);
  #discovery: Promise<OpenIdProvider> | undefined;

  constructor(policy: Policy, oidc: OidcSettings, deps: Deps) {
    this.policy = policy;
    this.#oidc = oidc;
    this.#deps = deps;
  }

  /** Returns undefined for other routes. */
  answer(request: HttpRequest): ReturnType<Answer> | undefined {
    return this.#router.find(request)?.route.answer(request);
  }

  async sessionOf(headers: HttpRequest['headers']): Promise<Identity | undefined> {
    for (const { id, value } of this.#read<Identity>(SESSION, headers))
      if (!(await this.#deps.ended.has(id))) return value;
    return undefined;
  }

  /** Rejects with AppError `unavailable`. The next call then tries again. */
  provider(): Promise<OpenIdProvider> {
    return (this.#discovery ??= import('./openid-provider.ts')
      .then((loaded) =>
        loaded.OpenIdProvider.discover(this.#oidc, this.policy.clientSecret, this.#deps.logger),
      )
      .catch((error: unknown) => {
        this.#discovery = undefined;
        throw error;
      }));
  }

  async #begin(request: HttpRequest): Promise<HttpResponse> {
    const { externalUrl } = this.#deps;
    if (!isProtectedUrl(externalUrl))
      return this.#refuse(
        request,
        'not-https',
        `--web.external-url: expected an https URL, found "${externalUrl}"`,
      );
    const query = queryOf(request);
    // The cookie must belong to the host that the provider returns to. A proxy may hide that it is this one already.
    if (request.headers['host'] !== new URL(externalUrl).host && !query.has('moved'))
      return redirect(`${externalUrl}/auth/sign-in?moved&${query.toString()}`);
    const wanted = query.get('next') ?? '';
    const next = /^[!-~]+$/.test(wanted) && wanted.length <= COOKIE_CONTENT_MAX ? wanted : '';
    try {
      const { challenge, url } = await (await this.provider()).begin(`${externalUrl}/auth/callback`);
      return redirect(url, this.#write(ATTEMPT, { ...challenge, next } satisfies Attempt));
    } catch (error) {
      return this.#refuse(request, 'unreachable', messageOf(error));
    }
  }

  async #finish(request: HttpRequest): Promise<HttpResponse> {
    const { externalUrl } = this.#deps;
    const query = queryOf(request);
    const attempt = this.#read<Attempt>(ATTEMPT, request.headers)[0]?.value;
    if (attempt?.state !== query.get('state'))
      return this.#refuse(
        request,
        'expired',
        'the sign-in took too long, or was begun in another browser or tab',
      );
    try {
      const url = new URL(`${externalUrl}/auth/callback?${query.toString()}`);
      const identity = this.#fitted(await (await this.provider()).finish(url, attempt));
      this.#record({ ...request, identity }, 'sign-in');
      // Whatever `next` is, it cannot lead to another site after this slash.
      return redirect(`${externalUrl}/${attempt.next}`, this.#write(SESSION, identity));
    } catch (error) {
      const isUnreachable = error instanceof AppError && error.isRetryable;
      return this.#refuse(request, isUnreachable ? 'unreachable' : 'refused', messageOf(error));
    }
  }

  async #signOut(request: HttpRequest): Promise<HttpResponse> {
    const { ended, trail } = this.#deps;
    if ((await this.sessionOf(request.headers)) !== undefined) {
      const sessions = this.#read(SESSION, request.headers).map(({ id }) => id);
      const about = { tenant: '', action: 'sign-out', object: this.#oidc.issuer };
      // Other processes learn the ended sessions from this record.
      trail.record(request, { ...about, before: { sessions }, result: 'done' });
      await ended.add(sessions);
    }
    return redirect('../', this.#cookieLine(SESSION.name, '', 0));
  }

  /** Some people are in hundreds of groups. Their session keeps only those that have a grant. */
  #fitted(identity: Identity): Identity {
    if (Buffer.byteLength(JSON.stringify(identity)) <= COOKIE_CONTENT_MAX) return identity;
    const granted = new Set(this.policy.grants.flatMap(({ groups }) => groups));
    return { ...identity, groups: identity.groups.filter((group) => granted.has(group)) };
  }

  #record(request: HttpRequest, action: string, reason?: string): void {
    const outcome =
      reason === undefined ? ({ result: 'done' } as const) : ({ result: 'refused', reason } as const);
    this.#deps.trail.record(request, { tenant: '', action, object: this.#oidc.issuer, ...outcome });
  }

  #refuse(request: HttpRequest, error: SignInError, reason: string): HttpResponse {
    this.#record({ ...request, identity: unnamed('oidc') }, 'sign-in', reason);
    return redirect(`../?sign-in-error=${error}`);
  }

  /** Returns the valid cookies. An ID is the hash of the signed part only, because the rest can be spelt in many ways. */
  #read<T>({ name }: Cookie, { cookie = '' }: HttpRequest['headers']): readonly { id: string; value: T }[] {
    const { clock, signer } = this.#deps;
    // Another installation on the same host may have a cookie of the same name.
    return cookie
      .split(/;\s*/)
      .filter((pair) => pair.startsWith(`${name}=`))
      .slice(0, 4)
      .flatMap((pair) => {
        const value = signer().verify<T>(this.#purposeOf(name), pair.slice(name.length + 1), clock.wall());
        const id = createHash('sha256')
          .update(pair.split('.')[0] ?? '')
          .digest('base64url')
          .slice(0, 22);
        return value === undefined ? [] : [{ id, value }];
      });
  }

  #write({ lifetimeMs, name }: Cookie, value: object): string {
    const { clock, signer } = this.#deps;
    return this.#cookieLine(
      name,
      signer().sign(this.#purposeOf(name), value, clock.wall() + lifetimeMs),
      lifetimeMs,
    );
  }

  #purposeOf(name: string): string {
    return `${name} ${this.#oidc.issuer} ${this.#oidc.clientId}`;
  }

  #cookieLine(name: string, value: string, lifetimeMs: number): string {
    const { externalUrl } = this.#deps;
    const path = URL.canParse(externalUrl) ? new URL(externalUrl).pathname : '/';
    return `${name}=${value}; Path=${path}; Max-Age=${lifetimeMs / 1000}; Secure; HttpOnly; SameSite=Lax`;
  }
}

const queryOf = ({ query }: HttpRequest): URLSearchParams => new URLSearchParams(Object.fromEntries(query));

const redirect = (location: string, cookie?: string): HttpResponse => ({
  status: 303,
  headers: {
    Location: location,
    'Cache-Control': 'no-store',
    ...(cookie === undefined ? {} : { 'Set-Cookie': cookie }),
  },
  body: '',
});
