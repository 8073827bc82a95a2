/**
 * @module transport/access/ended-sessions
 *
 * A session is a signed cookie that no server stores, so deleting it in the browser does not end a copy. Each process
 * therefore keeps a list of the sessions that were ended and have not expired yet.
 *
 * The lists spread in two ways. A process with a database reads the records of sign-outs from the audit trail. The
 * gateway has no database, and exchanges its list with all its backends. Both happen only while sessions are in
 * use. Neither may lock people out: if the news is late, a request goes on with the list that the process has.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AppError,
  type AuditTrail,
  type Clock,
  type HttpRequest,
  type HttpResponse,
  type MonoMs,
  type WallMs,
} from '@tocsin/kernel';
import type { Signer } from './signed-value.ts';

export const SESSION_LIFETIME_MS: number = 8 * 3_600_000;
export const ENDED_SESSIONS_PATH = '/auth/ended-sessions';

const FRESH_MS = 2_000;
const BACK_OFF_MS = 30_000;
const WAIT_MS = 1_000;
/** Above this number, the sessions that were ended first are forgotten. */
const SESSIONS_MAX = 10_000;
/** The clock of the process that has ended a session may be this much behind. */
const CLOCK_SKEW_MS = 3_600_000;
const KEPT_MS = SESSION_LIFETIME_MS + CLOCK_SKEW_MS;

type List = readonly (readonly [id: string, endedAt: WallMs])[];

/** Sends a request to every backend that is Tocsin, and reports each answer as it arrives. Never rejects. */
export type AskBackends = (request: HttpRequest, onAnswer: (response: HttpResponse) => void) => Promise<void>;

interface Deps {
  readonly trail: AuditTrail;
  readonly clock: Clock;
  /** Returns undefined without a cluster secret. */
  readonly signer: () => Signer | undefined;
  readonly askBackends?: AskBackends | undefined;
}

export class EndedSessions {
  readonly #deps: Deps;
  #endedAt = new Map<string, WallMs>();
  #updating: Promise<unknown> = Promise.resolve();
  #nextUpdateAt: MonoMs = -Infinity;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async has(id: string): Promise<boolean> {
    if (this.#endedAt.has(id)) return true;
    if (this.#deps.clock.mono() >= this.#nextUpdateAt) this.#updating = awaitedBriefly(this.#update());
    await this.#updating;
    return this.#endedAt.has(id);
  }

  /** Resolves when the backends know it, or after a second. The caller writes the audit record. */
  async add(ids: readonly string[]): Promise<void> {
    this.#merge(ids.map((id) => [id, this.#deps.clock.wall()]));
    await awaitedBriefly(this.#exchange());
  }

  /** Takes the list of a gateway, and answers with the own one. Throws AppError `permission`. */
  async answer({ body }: HttpRequest): Promise<HttpResponse> {
    if (!this.#take(body))
      throw new AppError('permission', 'ended sessions must be signed with the cluster secret');
    // After a restart, only the database may know the sign-outs.
    await this.has('');
    return { status: 200, headers: {}, body: this.#signed() ?? '' };
  }

  async #update(): Promise<void> {
    this.#nextUpdateAt = Infinity;
    const [isRead] = await Promise.all([this.#readTrail(), this.#exchange()]);
    this.#nextUpdateAt = this.#deps.clock.mono() + (isRead ? FRESH_MS : BACK_OFF_MS);
  }

  /** Returns false if the database is unreachable. */
  async #readTrail(): Promise<boolean> {
    const { clock, trail } = this.#deps;
    const now = Math.floor(clock.wall());
    const period = { from: now - KEPT_MS, to: now + CLOCK_SKEW_MS };
    const { isComplete, records } = await trail.query({ ...period, action: 'sign-out', limit: SESSIONS_MAX });
    this.#merge(
      records.flatMap(({ at, before }) =>
        ((before as { sessions?: readonly string[] } | undefined)?.sessions ?? []).map(
          (id) => [id, Date.parse(at)] as const,
        ),
      ),
    );
    return isComplete || !trail.hasStore;
  }

  async #exchange(): Promise<void> {
    const { askBackends } = this.#deps;
    const signed = askBackends && this.#signed();
    if (signed === undefined) return;
    const request: HttpRequest = {
      method: 'POST',
      path: ENDED_SESSIONS_PATH,
      query: [],
      headers: { host: 'localhost' },
      body: Buffer.from(signed),
      identity: { name: 'gateway', method: 'password', groups: [] },
    };
    await askBackends?.(request, ({ body }) => {
      if (typeof body === 'string' || body instanceof Uint8Array) this.#take(body);
    });
  }

  #signed(): string | undefined {
    const { clock, signer } = this.#deps;
    return signer()?.sign(ENDED_SESSIONS_PATH, [...this.#endedAt], clock.wall() + CLOCK_SKEW_MS);
  }

  /** Returns whether the list has a valid signature. */
  #take(body: string | Uint8Array): boolean {
    const { clock, signer } = this.#deps;
    const list = signer()?.verify<List>(ENDED_SESSIONS_PATH, Buffer.from(body).toString(), clock.wall());
    if (list !== undefined) this.#merge(list);
    return list !== undefined;
  }

  #merge(list: List): void {
    const oldest = this.#deps.clock.wall() - KEPT_MS;
    const current = [...new Map([...list, ...this.#endedAt])].filter(([, endedAt]) => endedAt > oldest);
    this.#endedAt = new Map(current.sort((left, right) => left[1] - right[1]).slice(-SESSIONS_MAX));
  }
}

const awaitedBriefly = (work: Promise<void>): Promise<void> =>
  Promise.race([work, sleep(WAIT_MS, undefined, { ref: false })]);
