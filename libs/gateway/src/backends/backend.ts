/**
 * One alertmanager or scheduler: its health, what it reports about itself, and requests to it.
 *
 * Requests carry passwords, cookies and signed identities, so only Tocsin may get them. A health check carries none of
 * these, and Tocsin answers it with a report. Nothing else is sent before such an answer. A connection that fails may
 * mean that another program has taken the address, so it takes a new report before the next request is sent.
 */
import { endHttpSpan } from '@tocsin/http-handlers';
import {
  backOffMs,
  messageOf,
  MISDIRECTED_STATUS,
  noSpan,
  NotSentError,
  REPORT,
  REPORT_REQUEST,
  serverAttributes,
  spans,
  type Cancel,
  type ForwardedRequest,
  type Forwarding,
  type HttpRequest,
  type HttpResponse,
  type MonoMs,
  type WallMs,
} from '@tocsin/kernel';
import type { SenderTable } from '@tocsin/model';
import { isSuccess, summaryOf } from '../answers.ts';
import { consoleMetrics } from '../metrics.ts';
import type { GatewayParts } from '../parts.ts';
import { addressOf, type BackendUrl } from './backend-url.ts';
import { tableIn, tableRequest } from './cell-table.ts';
import { forwardedHeaders, targetOf } from './forwarded-request.ts';

const CHECK_EVERY_MS = 1_000;
const CHECK_TIMEOUT_MS = 2_000;
/** A backend that is busy with many alerts misses some health checks, but not all of this time. */
const GONE_AFTER_MS = 12_000;
const TABLE_TIMEOUT_MS = 2_000;
const TABLE_RETRY_MAX_MS = 60_000;
/** One address leads to several processes if it is that of a load balancer. */
const PROCESSES_MAX = 16;

const NOT_TOCSIN =
  'this server is not Tocsin, so the gateway sends it no requests; correct or remove its URL';

/** A backend that is `not-ready` answers, but may not have the state of its peers yet. A `foreign` one is not Tocsin. */
type Health = 'healthy' | 'not-ready' | 'unreachable' | 'foreign';

export class Backend {
  readonly url: BackendUrl;
  readonly address: string;
  health: Health = 'unreachable';
  /** When the health last changed. */
  since: WallMs;
  error: string | undefined;
  /** When it last answered a health check. */
  answeredAt: MonoMs = -Infinity;
  /** The name that it reports, or else its address. */
  name: string;
  /** It is undefined until the backend has sent a report. */
  version: string | undefined;
  /** The revision of the edited rules or contact points that it uses. */
  revision = 0;
  /** It is '' for a backend without a cell, and undefined until the backend has answered. */
  cell: string | undefined;
  table: SenderTable | undefined;
  #tableRevision = 0;
  #tableFailures = 0;
  #readTableAt: MonoMs = -Infinity;
  #isRefusing = false;
  /** Whether the last answer to a health check had a report, and no connection has failed since. */
  #isTocsin = false;
  /** Requests that wait for a report share one health check. */
  #identifying: Promise<unknown> | undefined;
  /** The keys of the routings and writes of rules that it cannot load. */
  #notLoaded: readonly string[] = [];
  /** The processes that have answered at this address. The latest comes first. */
  #processIds: readonly string[] = [];
  readonly #parts: GatewayParts;
  readonly #listeners = new Set<() => void>();
  #cancelCheck: Cancel | undefined;
  #isStopped = false;

  constructor(url: BackendUrl, parts: GatewayParts) {
    this.url = url;
    this.#parts = parts;
    this.name = this.address = addressOf(url);
    this.since = parts.clock.wall();
  }

  get isReachable(): boolean {
    return this.health === 'healthy' || this.health === 'not-ready';
  }

  /** Whether requests have to go through another cell. Being slow is not enough for that. */
  get isGone(): boolean {
    return (
      !this.isReachable && (this.#isRefusing || this.#parts.clock.mono() - this.answeredAt >= GONE_AFTER_MS)
    );
  }

  /** Checks the health regularly. Resolves after the first check. */
  async start(): Promise<void> {
    if (await this.check()) await this.#followTable();
    // If the database is restored meanwhile, the backend may return with another table of the same revision.
    else if (this.isGone) this.table = undefined;
    if (!this.#isStopped)
      this.#cancelCheck = this.#parts.timers.after(CHECK_EVERY_MS, () => void this.start());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelCheck?.();
    this.#parts.meter.remove(consoleMetrics.up, this.#labels);
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` after each check that gets no answer, and when the backend is removed. */
  onUnreachable(listener: () => void): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Updates the health, and returns whether Tocsin has answered. A backend without `revision` reads its store first. */
  async check(revision = 0, timeoutMs: number = CHECK_TIMEOUT_MS): Promise<boolean> {
    const headers = { [REPORT_REQUEST]: String(revision) };
    const probe = {
      method: 'GET',
      target: '/-/ready?state=1',
      headers,
      body: new Uint8Array(),
      isRepeatable: true,
    };
    try {
      const response = await this.#forward(probe, timeoutMs).response;
      this.#isTocsin = REPORT.version in response.headers;
      if (!this.#isTocsin) return this.#refuse(response);
      this.answeredAt = this.#parts.clock.mono();
      this.readReport(response);
      this.#noteProcess(response);
      if (isSuccess(response)) this.#setHealth('healthy', undefined);
      else this.#setHealth('not-ready', summaryOf(response));
      return true;
    } catch (error) {
      // The backend may only be waiting for its store.
      if (revision > 0) return false;
      this.#isRefusing = error instanceof NotSentError;
      this.#setHealth('unreachable', messageOf(error));
      for (const listener of this.#listeners) listener();
      return false;
    }
  }

  #refuse(response: HttpResponse): false {
    // A proxy in front of Tocsin answers with such a status while Tocsin is down.
    if (response.status >= 500) throw new Error(summaryOf(response));
    this.name = this.address;
    this.version = this.cell = undefined;
    this.#processIds = [];
    this.#isRefusing = true;
    this.#setHealth('foreign', NOT_TOCSIN);
    for (const listener of this.#listeners) listener();
    return false;
  }

  readReport({ headers }: HttpResponse): void {
    const name = headers[REPORT.replica];
    this.name = name === undefined ? this.address : decodeURIComponent(name);
    this.version = headers[REPORT.version];
    this.revision = Number(headers[REPORT.revision] ?? 0);
    this.cell = headers[REPORT.cell] ?? '';
    this.#tableRevision = Number(headers[REPORT.cellTable] ?? 0);
    this.#notLoaded = headers[REPORT.notLoaded]?.split(',') ?? [];
  }

  cannotLoad(key: string): boolean {
    return this.#notLoaded.some((each) => each === key || each === '*');
  }

  /** Passes a caller's request on. A `write` is sent at most once, and asks for a report. */
  send(request: HttpRequest, mode: 'repeatable' | 'write', timeoutMs: number): Forwarding {
    const { clock } = this.#parts;
    const deadline = clock.mono() + timeoutMs;
    let sent: Forwarding | undefined;
    let isCancelled = false;
    const send = async (attempt = 1): Promise<HttpResponse> => {
      if (isCancelled) throw new NotSentError('no answer');
      if (!this.#isTocsin) throw new NotSentError(this.error ?? 'no connection');
      const response = await (sent = this.#send(request, mode, Math.max(0, deadline - clock.mono())))
        .response;
      if (response.status !== MISDIRECTED_STATUS || !this.#noteProcess(response)) return response;
      // A process that has just started has done nothing with the request, so even a write may be sent again.
      return attempt < PROCESSES_MAX ? send(attempt + 1) : response;
    };
    // The backend may have come up since the last check.
    const isUnknown = !this.#isTocsin && this.health !== 'foreign';
    const response = isUnknown ? this.#identify().then(() => send()) : send();
    const cancel = (): void => {
      isCancelled = true;
      sent?.cancel();
    };
    return { response, cancel };
  }

  #identify(): Promise<unknown> {
    return (this.#identifying ??= this.check().finally(() => (this.#identifying = undefined)));
  }

  /** Never rejects. */
  async #followTable(): Promise<void> {
    const { canSign = false, clock, logger } = this.#parts;
    if (this.#tableRevision === 0) this.table = undefined;
    if (this.#tableRevision === (this.table?.revision ?? 0) || clock.mono() < this.#readTableAt) return;
    try {
      this.table = tableIn(await this.send(tableRequest(canSign), 'repeatable', TABLE_TIMEOUT_MS).response);
      this.#tableFailures = 0;
    } catch (error) {
      // Each refusal is written to the audit trail of the backend.
      this.#readTableAt = clock.mono() + backOffMs(this.#tableFailures, CHECK_EVERY_MS, TABLE_RETRY_MAX_MS);
      if (this.#tableFailures++ === 0)
        logger.warn(
          'Cannot read the table of cells, so requests may take a detour through another cell; check --cluster.secret-file',
          { ...this.#labels, err: messageOf(error) },
        );
    }
  }

  /** Returns whether the answer names a process. */
  #noteProcess({ headers }: HttpResponse): boolean {
    const id = headers[REPORT.process];
    if (id !== undefined) this.#processIds = [...new Set([id, ...this.#processIds])].slice(0, PROCESSES_MAX);
    return id !== undefined;
  }

  #send(request: HttpRequest, mode: 'repeatable' | 'write', timeoutMs: number): Forwarding {
    const { identityHeaders, tracer } = this.#parts;
    const { body, method } = request;
    const { traceparent: parent } = request.headers;
    const span =
      tracer.isOn && parent !== undefined
        ? tracer.start(spans.forward, {
            parent,
            attributes: { 'http.request.method': method, ...serverAttributes(this.address) },
          })
        : noSpan;
    span.rename(method);
    const headers = Object.assign(forwardedHeaders(request), identityHeaders(request, this.#processIds));
    if (span.traceparent !== '') headers['traceparent'] = span.traceparent;
    if (mode === 'write') headers[REPORT_REQUEST] = '0';
    const isRepeatable = mode === 'repeatable';
    const sent = this.#forward({ method, target: targetOf(request), headers, body, isRepeatable }, timeoutMs);
    sent.response.then(
      ({ status }) => endHttpSpan(span, status, 400),
      (error: unknown) => span.end(messageOf(error)),
    );
    return sent;
  }

  #forward(request: Omit<ForwardedRequest, 'server'>, timeoutMs: number): Forwarding {
    const { forward, timers } = this.#parts;
    const sent = forward({ server: this.url, ...request, target: this.url.prefix + request.target });
    let isCancelled = false;
    const cancel = (): void => {
      isCancelled = true;
      sent.cancel();
    };
    const response = sent.response.catch((error: unknown) => {
      // A backend that is only slow is still the same process, and has to get further alerts.
      if (!isCancelled || error instanceof NotSentError) this.#isTocsin = false;
      throw error;
    });
    return { cancel, response: response.finally(timers.after(timeoutMs, cancel)) };
  }

  #setHealth(health: Health, error: string | undefined): void {
    if (this.#isStopped) return;
    const { clock, logger, meter } = this.#parts;
    const isFirstFailure = error !== undefined && this.error === undefined;
    if (health !== this.health || isFirstFailure) {
      this.since = clock.wall();
      if (health === 'healthy') logger.info('Backend is healthy', this.#labels);
      else if (health === 'not-ready') logger.info('Backend is not ready', { ...this.#labels, err: error });
      else if (health === 'foreign')
        logger.error(
          'Backend is not Tocsin and gets no requests; correct or remove its URL, and check its route prefix',
          this.#labels,
        );
      else logger.warn('Backend is unreachable; check that it runs', { ...this.#labels, err: error });
    }
    this.health = health;
    this.error = error;
    meter.set(consoleMetrics.up, health === 'healthy' ? 1 : 0, this.#labels);
  }

  get #labels(): Readonly<Record<'cluster' | 'kind' | 'backend', string>> {
    return { cluster: this.url.cluster, kind: this.url.kind, backend: this.address };
  }
}
