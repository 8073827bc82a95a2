/**
 * @module alertmanager-features/cells/forwarding
 *
 * Decides where a request or a batch of alerts is handled. Prometheus knows nothing of cells, and the tables of other
 * senders may be outdated, so every cell accepts everything, and forwards what belongs to another one.
 *
 * Invariants
 *  - Success is reported only after the owner has succeeded.
 *  - What was forwarded is never forwarded again.
 *  - Unknown tenants, and callers without a role in the tenant, are refused here, and cost the other cell nothing.
 *
 * Why: docs/design/tenants-and-cells.md
 */
import {
  alertBatchCodec,
  AlertmanagerMethods,
  type AlertBatch,
  type AlertBatchReceipt,
} from '@tocsin/contracts';
import { last, type Answer } from '@tocsin/http-handlers';
import {
  AppError,
  bidi,
  grantsWith,
  loopback,
  messageOf,
  OWN_API_ROOT,
  runInOrder,
  unary,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type Route,
  type RpcHandler,
  type RpcStream,
  type StreamHandlers,
} from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { ACK_LINK_PATH } from '../acks/index.ts';
import { isAboutCells, type HttpApiDeps } from '../http/route.ts';
import type { CellMessage } from './cell-links.ts';
import type { Cells } from './cells.ts';
import {
  receivedRequest,
  receivedResponse,
  sentRequest,
  SentResponses,
  type SentRequest,
  type SentResponse,
} from './forwarded-http.ts';
import { Owners, type OwnerMethod } from './owners.ts';
import type { CellParts } from './parts.ts';

const READ = { deadlineMs: 15_000, isRepeatable: true };
/** A change that may have been made is not sent again: one silence would become two. */
const CHANGE = { deadlineMs: 60_000, isRepeatable: false };
const RETRY_AFTER_SECONDS = 5;

const forwardRequest: OwnerMethod<SentRequest, SentResponse> = { name: 'request' };
const forwardPostedAlerts: OwnerMethod<SentRequest, SentResponse> = { name: 'posted-alerts' };
const forwardBatch: OwnerMethod<null, AlertBatchReceipt> = { name: 'batch' };

/** Marks a request that another cell has forwarded. Unlike a header, clients cannot set it. */
const FORWARDED = Symbol('forwarded');

/** Without a tenant, these are how people and programs ask about the replica that they have reached. */
const isAboutReplica = (path: string): boolean =>
  path === '/api/v2/status' || path === `${OWN_API_ROOT}status` || path.startsWith(`${OWN_API_ROOT}cluster`);

interface Deps extends HttpApiDeps {
  readonly cells: Cells;
  readonly trail: CellParts['trail'];
}

export class Forwarding {
  readonly #deps: Deps;
  readonly #owners: Owners;
  readonly #responses: SentResponses;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#owners = new Owners(deps.cells, deps.parts.meter);
    this.#responses = new SentResponses(deps.parts, deps.cells.links);
  }

  /** Answers a request, with `locally` if it belongs here. */
  http(request: HttpRequest, route: Route | undefined, locally: HttpHandler): Answer {
    const tenant = route === undefined || FORWARDED in request ? undefined : this.#tenantOf(request, route);
    if (route === undefined || tenant === undefined) return locally(request);
    if (this.#isHere(tenant)) return this.#deps.cells.own.during(tenant, Promise.resolve(locally(request)));
    const here = async (): Promise<HttpResponse> => locally(request);
    const isAlerts = request.method === 'POST' && route.path === '/api/v2/alerts';
    const options = isAlerts || request.method === 'GET' || request.method === 'HEAD' ? READ : CHANGE;
    const inCell = async (cell: string): Promise<HttpResponse> => {
      const sent = sentRequest(request);
      if (isAlerts)
        return receivedResponse(await this.#owners.toAll(cell, tenant, forwardPostedAlerts, sent));
      const answer = await this.#owners.toOne(cell, tenant, forwardRequest, sent, options);
      return receivedResponse(answer, answer.replica);
    };
    return this.#owners.handle(tenant, { here, inCell, ...options }).catch((error: unknown) => {
      if (!(error instanceof AppError) || error.code !== 'unavailable') throw error;
      throw new AppError(error.code, error.message, { facts: { retryAfterSeconds: RETRY_AFTER_SECONDS } });
    });
  }

  /** Answers what other cells forward. Returns the gRPC methods of the core, with forwarding in front of them. */
  serve(handlers: readonly RpcHandler[], http: HttpHandler): readonly RpcHandler[] {
    const { core, parts, trail } = this.#deps;
    const owners = this.#owners;
    const { postAlerts, streamAlerts } = AlertmanagerMethods;
    const link = loopback(handlers);
    const take = async (batch: AlertBatch): Promise<CellMessage<AlertBatchReceipt>> => {
      await new Promise<void>((resume) => runInOrder(parts.timers, 'intake', batch.alerts.length, resume));
      const value = await link.call(postAlerts, batch, { deadlineMs: Infinity });
      await core.tenants.find(batch.tenant)?.alerts.writer.capacity();
      return { value };
    };
    const answer = async (sent: SentRequest, body: Uint8Array): Promise<HttpResponse> => {
      const request = { ...receivedRequest(sent, body), trail, [FORWARDED]: true };
      return http(request);
    };
    owners.answer(forwardBatch, (_tenant, _input, body) => take(alertBatchCodec.decode(body)));
    owners.answer(forwardRequest, async (tenant, sent, body) => {
      // Another replica may be able to answer while this one stops.
      if (core.life.isStopping) core.tenantOf(tenant);
      return this.#responses.of(await answer(sent, body));
    });
    owners.answer(forwardPostedAlerts, async (_tenant, sent, body) => {
      const response = await answer(sent, body);
      if (response.status >= 500)
        throw new AppError('unavailable', `it has answered with status ${response.status}`);
      return this.#responses.of(response);
    });
    return handlers.map((handler) => {
      if (handler.kind === 'unary' && handler.method.path === postAlerts.path)
        return unary(
          postAlerts,
          (batch, context) =>
            this.#batch(batch, take) ?? (handler.handle(batch, context) as AlertBatchReceipt),
        );
      if (handler.kind === 'bidi' && handler.method.path === streamAlerts.path)
        return bidi(streamAlerts, (reply, context) =>
          this.#stream(handler.handle(reply, context), reply, take),
        );
      return handler;
    });
  }

  /** If this is false, `Owners` may still find that the tenant runs here, after a short wait. */
  #isHere(tenant: Tenant): boolean {
    const { cells, core } = this.#deps;
    return (
      cells.whenConfirmed() === undefined &&
      cells.runs(tenant) &&
      core.tenants.find(tenant)?.isHosted === true
    );
  }

  /** Returns undefined if the request needs no owner, or will be refused. */
  #tenantOf(request: HttpRequest, { path, right }: Route): Tenant | undefined {
    const { tenants } = this.#deps.core;
    const ifKnown = (name: Tenant): Tenant | undefined => (tenants.has(name) ? name : undefined);
    if (path === ACK_LINK_PATH) return ifKnown((tenants.areMany ? last(request, 'tenant') : '') ?? '');
    if (right === 'public' || right === 'any' || path === '/-/reload' || isAboutCells(path)) return undefined;
    try {
      const name = this.#deps.tenantNameOf(request);
      const grants = request.identity?.grants;
      if (grants !== undefined && grantsWith(grants, right, name).length === 0) return undefined;
      return name === '' && isAboutReplica(path) ? undefined : ifKnown(name);
    } catch (error) {
      if (error instanceof AppError) return undefined;
      throw error;
    }
  }

  /** Returns undefined if the core is to handle the batch. */
  #batch(
    batch: AlertBatch,
    take: (batch: AlertBatch) => Promise<CellMessage<AlertBatchReceipt>>,
  ): Promise<AlertBatchReceipt> | undefined {
    const { tenant } = batch;
    if (this.#isHere(tenant) || !this.#deps.core.tenants.has(tenant)) return undefined;
    const inCell = (cell: string): Promise<CellMessage<AlertBatchReceipt>> =>
      this.#owners.toAll(cell, tenant, forwardBatch, { value: null, body: alertBatchCodec.encode(batch) });
    return this.#owners
      .handle(tenant, { here: () => take(batch), inCell, isRepeatable: true })
      .then(({ value }) => value);
  }

  /** Batches of this cell do not wait for those of another one, so receipts may overtake each other. */
  #stream(
    own: StreamHandlers<AlertBatch>,
    reply: RpcStream<AlertBatchReceipt>,
    take: (batch: AlertBatch) => Promise<CellMessage<AlertBatchReceipt>>,
  ): StreamHandlers<AlertBatch> {
    const pending = new Set<Promise<unknown>>();
    return {
      onMessage: (batch) => {
        const forwarded = this.#batch(batch, take);
        if (forwarded === undefined) return own.onMessage(batch);
        const done: Promise<unknown> = forwarded
          .then(
            (receipt) => reply.send(receipt),
            (error: unknown) => {
              const facts = { sender: batch.sender, err: messageOf(error) };
              this.#deps.parts.logger.warn(
                'Cannot accept a batch of alerts; its sender will try again',
                facts,
              );
              reply.cancel();
            },
          )
          .finally(() => pending.delete(done));
        pending.add(done);
      },
      onEnd: (reason) => void Promise.all(pending).then(() => own.onEnd(reason)),
    };
  }
}
