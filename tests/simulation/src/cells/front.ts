/** The one address in front of all cells. It picks a replica that passed its last health check, and never retries. */
import type { HttpResponse, Random } from '@tocsin/kernel';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';
import type { Universe } from '../world/universe.ts';
import type { History } from './history.ts';

/** Prometheus waits this long for an answer. */
const TIMEOUT_MS = 10_000;
/** For this long after a pause, a replica cannot tell whether a request has waited, and does not forward it. */
const UNREAD_MS = 11_000;

type Request = (replica: AlertmanagerProcess) => Promise<HttpResponse | undefined>;

export class Front {
  readonly #universe: Universe;
  readonly #history: History;
  readonly #random: Random;
  #healthy: readonly AlertmanagerProcess[] = [];

  constructor(universe: Universe, history: History) {
    const { alertmanagers, world } = universe;
    this.#universe = universe;
    this.#history = history;
    this.#random = world.random.fork('front');
    const intervalMs = 2_000 + this.#random.below(20_000);
    const check = (): void => {
      this.#healthy = alertmanagers.filter(({ isPaused, isReady }) => isReady && !isPaused);
      world.timers.after(intervalMs, check);
    };
    check();
  }

  /** Takes a replica out before it stops gracefully. */
  remove(replica: AlertmanagerProcess): void {
    this.#healthy = this.#healthy.filter((each) => each !== replica);
  }

  /** Resolves with the body, or with undefined if the request has failed. A failure counts against `tenant`. */
  ask(tenant: string | undefined, request: Request, to?: AlertmanagerProcess): Promise<string | undefined> {
    const { trace, world } = this.#universe;
    const replica = to ?? this.#healthy[this.#random.below(Math.max(1, this.#healthy.length))];
    if (replica?.state !== 'up') return Promise.resolve(undefined);
    const at = world.now;
    const { incarnation } = replica;
    return new Promise((resolve) => {
      let isOver = false;
      const end = (body: string | undefined, what = ''): void => {
        if (isOver) return;
        isOver = true;
        cancel();
        resolve(body);
        if (body !== undefined) return;
        trace.add(replica.name, `request of ${Math.round(at)} ms for "${tenant}" fails: ${what}`);
        const hasFailedItself =
          replica.state !== 'up' ||
          replica.incarnation !== incarnation ||
          this.#history.failures.some(
            ({ cell, kind, until }) => kind === 'down' && cell === replica.cell && at < until + UNREAD_MS,
          );
        if (tenant !== undefined && !hasFailedItself) this.#history.refusals.push({ at, tenant, what });
      };
      const cancel = world.timers.after(TIMEOUT_MS, () => end(undefined, 'no answer'));
      const read = async (): Promise<void> => {
        const { body = '', status = 0 } = (await request(replica)) ?? {};
        let text = '';
        if (typeof body === 'string') text = body;
        else for await (const piece of body as AsyncIterable<string>) text += piece;
        end(status >= 200 && status < 300 ? text : undefined, `${status} ${text.trim()}`);
      };
      replica.whenRunning(() => void read());
    });
  }
}
