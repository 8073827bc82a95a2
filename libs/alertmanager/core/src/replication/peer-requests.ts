/**
 * @module alertmanager-core/replication/peer-requests
 *
 * Lets any replica answer for the whole cluster. Replicas do not know each other's web address, so they send requests
 * over the cluster port. Only replicas that exchange alerts answer: those with encrypted gossip, or without a login at
 * their web port.
 */
import type { AlertMessageBody, ClusterPort } from '@tocsin/cluster-core';
import { messageOf, type Cancel, type Logger, type Timers } from '@tocsin/kernel';

/** People wait for the answer. Replicas that take longer are named as missing. */
const ANSWER_MS = 1_000;
/** A message bus does not accept larger messages. */
export const ANSWER_CHARS_MAX = 250_000;

type PeerRequest = Extract<AlertMessageBody, { readonly type: 'request' }>;
type PeerResponse = Extract<AlertMessageBody, { readonly type: 'response' }>;

interface Deps {
  readonly timers: Timers;
  readonly logger: Logger;
  readonly cluster: Pick<ClusterPort, 'view'>;
  readonly send: (peer: string, body: AlertMessageBody) => void;
  /** Returns the name that people read. Default: the name in the cluster. */
  readonly nameOf?: (member: string) => string;
}

interface PeerResponses {
  /** The JSON answers of the other replicas, by name. */
  readonly answers: ReadonlyMap<string, unknown>;
  /** Replicas that did not answer in time, or cannot be asked, by the names that people read. */
  readonly missing: readonly string[];
}

interface Awaited {
  readonly answers: Map<string, unknown>;
  readonly open: Set<string>;
  readonly check: ((answer: unknown) => void) | undefined;
  readonly done: () => void;
}

export class PeerRequests {
  readonly #deps: Deps;
  readonly #awaited = new Map<number, Awaited>();
  #lastId = 0;
  /** Answers a request of another replica with JSON. Rejects if it cannot. */
  answer: (tenant: string, request: string) => Promise<string> = () => Promise.reject(new Error('starting'));

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** `answer` of the other replicas gets `request`. A replica counts as missing if `check` throws for its answer. */
  async ask(tenant: string, request: string, check?: (answer: unknown) => void): Promise<PeerResponses> {
    const others = this.#deps.cluster.view().members.filter(({ isSelf }) => !isSelf);
    const asked = others.filter(({ exchangesAlerts, isAbsent }) => exchangesAlerts === true && !isAbsent);
    const answers = new Map<string, unknown>();
    const id = ++this.#lastId;
    if (asked.length > 0) {
      let cancel: Cancel = () => undefined;
      await new Promise<void>((done) => {
        this.#awaited.set(id, { answers, open: new Set(asked.map(({ name }) => name)), check, done });
        cancel = this.#deps.timers.after(ANSWER_MS, done);
        for (const { name } of asked) this.#deps.send(name, { type: 'request', id, tenant, request });
      });
      cancel();
      this.#awaited.delete(id);
    }
    const missing = others.filter(({ name }) => !answers.has(name));
    return { answers, missing: missing.map(({ name }) => this.#deps.nameOf?.(name) ?? name) };
  }

  onRequest(peer: string, { id, request, tenant }: PeerRequest): void {
    this.answer(tenant, request)
      .then((text) => {
        if (text.length > ANSWER_CHARS_MAX) throw new Error(`the answer has ${text.length} characters`);
        this.#deps.send(peer, { type: 'response', answerTo: id, text });
      })
      .catch((cause: unknown) =>
        this.#deps.logger.debug('Cannot answer another replica', { peer, request, err: messageOf(cause) }),
      );
  }

  onResponse(peer: string, { answerTo, text }: PeerResponse): void {
    const awaited = this.#awaited.get(answerTo);
    if (awaited?.open.delete(peer) !== true) return;
    try {
      const answer: unknown = JSON.parse(text);
      awaited.check?.(answer);
      awaited.answers.set(peer, answer);
    } catch (cause) {
      this.#deps.logger.debug('Another replica sent an invalid answer', { peer, err: messageOf(cause) });
    }
    if (awaited.open.size === 0) awaited.done();
  }
}
