/** One alertmanager or scheduler: its health, what it reports about itself, and requests to it. */
import { endHttpSpan } from '@tocsin/alertmanager';
import {
  AppError,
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
import { failure, isSuccess, summaryOf } from '../answers.ts';
import { consoleMetrics } from '../metrics.ts';
import type { ConsoleParts } from '../parts.ts';
import { guardedForPlain } from '../plain/plain-guard.ts';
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

/** A backend that is `not-ready` answers, but may not have the state of its peers yet. */
type Health = 'healthy' | 'not-ready' | 'unreachable';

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
  /** It is undefined for a backend that sends no report, such as a Prometheus Alertmanager. */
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
  /** The keys of the routings and writes of rules that it cannot load. */
  #notLoaded: readonly string[] = [];
  /** The processes that have answered at this address. The latest comes first. */
  #processIds: readonly string[] = [];
  readonly #parts: ConsoleParts;
  readonly #listeners = new Set<() => void>();
  #cancelCheck: Cancel | undefined;
  #isStopped = false;

  constructor(url: BackendUrl, parts: ConsoleParts) {
    this.url = url;
    this.#parts = parts;
    this.name = this.address = addressOf(url);
    this.since = parts.clock.wall();
  }

  get isTocsin(): boolean {
    return this.version !== undefined;
  }

  get isReachable(): boolean {
    return this.health !== 'unreachable';
  }

  /** Whether another cell has to take its place. Being slow is not enough for that. */
  get isGone(): boolean {
    return (
      !this.isReachable && (this.#isRefusing || this.#parts.clock.mono() - this.answeredAt >= GONE_AFTER_MS)
    );
  }

  /** Checks the health regularly. Resolves after the first check. */
  async start(): Promise<void> {
    if (await this.check()) await this.#followTable();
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

  /** Updates the health, and returns whether there was an answer. A backend without `revision` reads its store first. */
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
      this.answeredAt = this.#parts.clock.mono();
      this.readReport(response);
      this.#noteProcess(response);
      // A Prometheus Alertmanager with passwords also wants one for health checks.
      if (isSuccess(response) || response.status === 401) this.#setHealth('healthy', undefined);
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
      const response = await (sent = this.#send(request, mode, Math.max(0, deadline - clock.mono())))
        .response;
      if (response.status !== MISDIRECTED_STATUS || !this.#noteProcess(response)) return response;
      // A process that has just started has done nothing with the request, so even a write may be sent again.
      return attempt < PROCESSES_MAX ? send(attempt + 1) : response;
    };
    const sendChecked = (): Promise<HttpResponse> =>
      this.isTocsin
        ? send()
        : guardedForPlain(request, () => send()).catch((error: unknown) => {
            if (sent !== undefined || isCancelled || !(error instanceof AppError)) throw error;
            // A backend that never answered may well be able to check the rights itself.
            if (!this.isReachable) throw new NotSentError(this.error ?? 'not checked yet');
            return failure(error.code === 'unauthenticated' ? 401 : 403, error.message);
          });
    // A backend that has just come up may be Tocsin, which would refuse alerts without the identity of their sender.
    const response = this.answeredAt === -Infinity ? this.check().then(sendChecked) : sendChecked();
    const cancel = (): void => {
      isCancelled = true;
      sent?.cancel();
    };
    return { response, cancel };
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
    const { clock, identityHeaders, meter, tracer } = this.#parts;
    const { body, method } = request;
    const { cluster, kind } = this.url;
    const { traceparent: parent } = request.headers;
    const span =
      tracer.isOn && parent !== undefined
        ? tracer.start(spans.forward, {
            parent,
            attributes: { 'http.request.method': method, ...serverAttributes(this.address) },
          })
        : noSpan;
    span.rename(method);
    const headers = Object.assign(
      forwardedHeaders(request, this.isTocsin),
      identityHeaders(request, this.isTocsin ? this.#processIds : undefined),
    );
    if (span.traceparent !== '') headers['traceparent'] = span.traceparent;
    if (mode === 'write') headers[REPORT_REQUEST] = '0';
    const startedAt = clock.mono();
    const record = (code: string): void =>
      meter.observe(consoleMetrics.duration, (clock.mono() - startedAt) / 1000, { cluster, kind, code });
    const isRepeatable = mode === 'repeatable';
    const sent = this.#forward({ method, target: targetOf(request), headers, body, isRepeatable }, timeoutMs);
    sent.response.then(
      ({ status }) => {
        record(String(status));
        endHttpSpan(span, status, 400);
      },
      (error: unknown) => {
        record('error');
        span.end(messageOf(error));
      },
    );
    return sent;
  }

  #forward(request: Omit<ForwardedRequest, 'server'>, timeoutMs: number): Forwarding {
    const { forward, timers } = this.#parts;
    const { cancel, response } = forward({
      server: this.url,
      ...request,
      target: this.url.prefix + request.target,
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
