/**
 * @module alertmanager-features/cells/forwarded-http
 *
 * Carries HTTP requests and their answers between cells. The cell that the client has reached has found out who is
 * calling. The owner believes it, as cells authenticate each other, and then checks the rights and writes the audit
 * trail itself.
 *
 * Long lists and event streams are fetched piece by piece, so a slow client fills the memory of neither cell.
 */
import {
  AppError,
  REPORT,
  uuidV4,
  type Cancel,
  type Grant,
  type HttpRequest,
  type HttpResponse,
  type Identity,
  type PlainMatcher,
  type Random,
  type Timers,
} from '@tocsin/kernel';
import { createMatcher } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import type { CellLinks, CellMessage, CellMethod, CellReplica } from './cell-links.ts';

/** An event stream sends a heartbeat much more often. */
const PIECE_WAIT_MS = 60_000;
const OPEN_BODIES_MAX = 500;

type SentIdentity = Omit<Identity, 'grants'> & {
  readonly grants?:
    readonly (Omit<Grant, 'matchers'> & { readonly matchers: readonly PlainMatcher[] })[] | undefined;
};

export type SentRequest = Pick<
  HttpRequest,
  'method' | 'path' | 'rawUrl' | 'query' | 'headers' | 'address'
> & {
  readonly identity?: SentIdentity;
};

export interface SentResponse extends Pick<HttpResponse, 'status' | 'headers'> {
  readonly isText?: boolean;
  /** Identifies a body that must be fetched piece by piece. */
  readonly bodyId?: string;
}

const readPiece: CellMethod<string, { readonly isDone: boolean }> = { name: 'read-body' };
const closeBody: CellMethod<string, null> = { name: 'close-body' };

export function sentRequest({
  address,
  body,
  headers,
  identity,
  method,
  path,
  query,
  rawUrl,
}: HttpRequest): CellMessage<SentRequest> {
  const { authorization: _, ...kept } = headers;
  const grants = identity?.grants?.map((grant) => ({
    ...grant,
    matchers: grant.matchers.map(({ name, type, value }) => ({ name, type, value })),
  }));
  return {
    body,
    value: {
      method,
      path,
      query,
      headers: kept,
      ...(rawUrl !== undefined && { rawUrl }),
      ...(address !== undefined && { address }),
      ...(identity && { identity: { ...identity, grants } }),
    },
  };
}

export function receivedRequest({ identity, ...request }: SentRequest, body: Uint8Array): HttpRequest {
  const grants = identity?.grants?.map((grant) => ({
    ...grant,
    matchers: grant.matchers.map(({ name, type, value }) => createMatcher(name, type, value)),
  }));
  return { ...request, body, ...(identity && { identity: { ...identity, grants } }) };
}

/** `replica` has sent the response. */
export function receivedResponse(
  { body = new Uint8Array(), value }: CellMessage<SentResponse>,
  replica?: CellReplica,
): HttpResponse {
  const { bodyId, headers, isText, status } = value;
  if (bodyId !== undefined && replica !== undefined)
    return { status, headers, body: piecesOf(replica, bodyId) };
  return { status, headers, body: isText === true ? decodeUtf8(body) : body };
}

/** This is no generator, because a generator that waits for a piece does not notice that the client has left. */
function piecesOf(replica: CellReplica, value: string): AsyncIterableIterator<string> {
  const pieces: AsyncIterableIterator<string> = {
    [Symbol.asyncIterator]: () => pieces,
    async next() {
      const answer = await replica.call(readPiece, { value }, PIECE_WAIT_MS);
      return answer.value.isDone
        ? { done: true, value: undefined }
        : { done: false, value: decodeUtf8(answer.body) };
    },
    return() {
      // If this fails, the owner closes the body a little later.
      replica.call(closeBody, { value }).catch(() => undefined);
      return Promise.resolve({ done: true, value: undefined });
    },
  };
  return pieces;
}

/** The responses of this replica to forwarded requests. */
export class SentResponses {
  readonly #deps: { readonly timers: Timers; readonly random: Random };
  readonly #open = new Map<string, { readonly pieces: AsyncIterator<string>; readonly cancel: Cancel }>();

  constructor(deps: { readonly timers: Timers; readonly random: Random }, links: CellLinks) {
    this.#deps = deps;
    links.answer(readPiece, async (id) => {
      const pieces = this.#open.get(id)?.pieces;
      if (pieces === undefined)
        throw new AppError('not-found', 'the rest of the answer was not fetched in time');
      this.#keep(id, pieces);
      const piece = await pieces.next();
      if (piece.done !== true) return { value: { isDone: false }, body: encodeUtf8(piece.value) };
      this.#close(id);
      return { value: { isDone: true } };
    });
    links.answer(closeBody, (id) => {
      this.#close(id);
      return Promise.resolve({ value: null });
    });
  }

  /** Throws AppError `unavailable` if too many bodies are open. */
  of({ body, headers: all, status }: HttpResponse): CellMessage<SentResponse> {
    // These describe the replica that the client has reached.
    const { [REPORT.replica]: _replica, [REPORT.version]: _version, ...others } = all;
    const { [REPORT.cell]: _cell, [REPORT.cellTable]: _table, ...headers } = others;
    if (typeof body === 'string') return { value: { status, headers, isText: true }, body: encodeUtf8(body) };
    if (body instanceof Uint8Array) return { value: { status, headers }, body };
    const bodyId = uuidV4(this.#deps.random);
    this.#keep(bodyId, body[Symbol.asyncIterator]());
    if (this.#open.size <= OPEN_BODIES_MAX) return { value: { status, headers, bodyId } };
    this.#close(bodyId);
    throw new AppError('unavailable', `other cells are reading ${OPEN_BODIES_MAX} answers already`);
  }

  #keep(id: string, pieces: AsyncIterator<string>): void {
    this.#open.get(id)?.cancel();
    this.#open.set(id, { pieces, cancel: this.#deps.timers.after(PIECE_WAIT_MS, () => this.#close(id)) });
  }

  #close(id: string): void {
    const open = this.#open.get(id);
    this.#open.delete(id);
    open?.cancel();
    open?.pieces.return?.().catch(() => undefined);
  }
}
