/**
 * @module gateway/proxy/alert-fan-out
 *
 * Posts alerts to every alertmanager of the tenant's cell, whatever its health, and answers when one has accepted them.
 *
 * The sender then posts again while a slow replica is still busy with the last post. If the second post overtook the
 * first, a resolved alert would fire again on that replica. So a post waits, for each replica separately, for those
 * that had been answered before it arrived. This backlog is limited in size and age. What a replica misses, it gets
 * from its peers or when the sender repeats its alerts.
 */
import { messageOf, type Cancel, type HttpRequest, type HttpResponse, type Seams } from '@tocsin/kernel';
import { failure, isSuccess, summaryOf, withRetryAfter } from '../answers.ts';
import type { Backend } from '../backends/backend.ts';
import type { Cluster } from '../backends/cluster.ts';
import { consoleMetrics } from '../metrics.ts';

/** Prometheus gives up after the same time. */
const POST_TIMEOUT_MS = 10_000;
/** After one replica has refused alerts, the others have this long to accept them. */
const AFTER_REFUSAL_MS = 1_000;
const BACKLOG_BYTES_MAX = 64 * 1024 * 1024;
/** A waiting post also holds headers and promises. */
const BYTES_PER_POST = 4_096;

interface Backlog {
  bytes: number;
  done: Promise<unknown>;
}

export class AlertFanOut {
  readonly #cluster: Cluster;
  readonly #seams: Seams;
  readonly #backlogs = new WeakMap<Backend, Backlog>();

  constructor(cluster: Cluster, seams: Seams) {
    this.#cluster = cluster;
    this.#seams = seams;
    for (const acceptedBy of ['all', 'some', 'none']) this.#count(acceptedBy, 0);
  }

  async post(request: HttpRequest): Promise<HttpResponse> {
    const backends = this.#cluster.alertmanager.serving(request);
    const posts = new Map(backends.map((backend) => [backend, this.#postTo(backend, request)]));
    const answer = await this.#firstAcceptance(posts);
    const bytes = request.body.length + BYTES_PER_POST;
    for (const [backend, post] of posts) {
      const backlog = this.#backlogOf(backend);
      backlog.bytes += bytes;
      const sent = post.then(() => (backlog.bytes -= bytes));
      backlog.done = backlog.done.then(() => sent);
    }
    return answer;
  }

  /** Resolves when all posts that were answered have reached every alertmanager, or have failed. */
  async drain(): Promise<void> {
    await Promise.all(this.#cluster.alertmanager.backends.map((backend) => this.#backlogOf(backend).done));
  }

  /** Never rejects. */
  async #postTo(backend: Backend, request: HttpRequest): Promise<HttpResponse> {
    const { clock } = this.#seams;
    const deadline = clock.mono() + POST_TIMEOUT_MS;
    const backlog = this.#backlogOf(backend);
    if (backlog.bytes > BACKLOG_BYTES_MAX) return unavailable('too many earlier posts are waiting');
    await backlog.done;
    const leftMs = deadline - clock.mono();
    if (leftMs <= 0) return unavailable('no answer to earlier posts');
    try {
      return await backend.send(request, 'repeatable', leftMs).response;
    } catch (error) {
      return unavailable(messageOf(error));
    }
  }

  #firstAcceptance(posts: ReadonlyMap<Backend, Promise<HttpResponse>>): Promise<HttpResponse> {
    return new Promise((answer) => {
      const errors: string[] = [];
      let refusal: HttpResponse | undefined;
      let retryAfter: string | undefined;
      let cancel: Cancel | undefined;
      const judge = async ([{ name }, post]: [Backend, Promise<HttpResponse>]): Promise<void> => {
        const response = await post;
        if (isSuccess(response)) return answer(response);
        errors.push(`${name}: ${summaryOf(response)}`);
        retryAfter ??= response.headers['Retry-After'];
        if (response.status >= 500 || refusal !== undefined) return;
        refusal = response;
        cancel = this.#seams.timers.after(AFTER_REFUSAL_MS, () => answer(response));
      };
      void Promise.all([...posts].map(judge)).then(() => {
        cancel?.();
        const isLost = errors.length === posts.size;
        this.#count(isLost ? 'none' : errors.length > 0 ? 'some' : 'all', 1);
        if (!isLost) return;
        const message = `no alertmanager confirmed the alerts; send them again (${errors.join('; ')})`;
        answer(refusal ?? withRetryAfter(failure(503, message), retryAfter));
      });
    });
  }

  #backlogOf(backend: Backend): Backlog {
    let backlog = this.#backlogs.get(backend);
    if (backlog === undefined) this.#backlogs.set(backend, (backlog = { bytes: 0, done: Promise.resolve() }));
    return backlog;
  }

  #count(acceptedBy: string, posts: number): void {
    this.#seams.meter.add(consoleMetrics.alertPosts, posts, {
      cluster: this.#cluster.name,
      accepted_by: acceptedBy,
    });
  }
}

const unavailable = (reason: string): HttpResponse => ({ status: 503, headers: {}, body: reason });
