/**
 * @module scheduler-service/tenants/tenant-streams
 *
 * Lets schedulers share the groups of all tenants. Each tenant decides on its own who evaluates its groups, so an edit
 * of one moves nothing of the others. But a stream for each would mean thousands of heartbeats per second. So one stream
 * carries the `Follow` streams of all tenants except the default one. Messages that say nothing new are left out, and
 * one heartbeat stands for them. It travels behind the changes, so it never confirms an outdated state.
 *
 * A scheduler that does not have a tenant, or does not know this method, is silent for it. The others then evaluate.
 */
import { SchedulerMethods } from '@tocsin/contracts';
import type { News, TenantFollowRequest, TenantNews } from '@tocsin/contracts';
import { bidi, loopback } from '@tocsin/kernel';
import type {
  AppError,
  Cancel,
  RpcHandler,
  RpcLink,
  RpcStream,
  StreamHandlers,
  Timers,
} from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { HEARTBEAT_MS } from '../ownership/ownership.ts';
import type { SchedulerDirectory } from '../ownership/peer-schedulers.ts';

const HEARTBEAT: TenantNews = { stream: 0, isEnd: false };

const saysTheSame = (news: News, last: News | undefined): boolean =>
  news.instances.length + news.groups.length === 0 &&
  news.rulesHash === last?.rulesHash &&
  news.isEvaluating === last.isEvaluating &&
  news.isWhole === last.isWhole;

const statusOf = (news: News): News => ({ ...news, instances: [], groups: [] });

/** `followOf` returns the handler of `Follow` of a tenant, if this scheduler has it. */
export const followTenantsHandler = (
  followOf: (tenant: Tenant) => RpcHandler | undefined,
  timers: Timers,
): RpcHandler =>
  bidi(SchedulerMethods.followTenants, (reply, context) => {
    const streams = new Map<number, StreamHandlers<unknown>>();
    let isWritable = true;
    let cancel: Cancel;
    const send = (message: TenantNews): boolean => (isWritable = reply.send(message));
    const beat = (): void => {
      cancel = timers.after(HEARTBEAT_MS, beat);
      if (isWritable) send(HEARTBEAT);
    };
    cancel = timers.after(HEARTBEAT_MS, beat);
    const replyOf = (stream: number): RpcStream<unknown> => {
      let last: News | undefined;
      const end = (): void => void (streams.delete(stream) && send({ stream, isEnd: true }));
      const forward = (news: News): boolean => {
        if (saysTheSame(news, last)) return true;
        last = statusOf(news);
        return send({ stream, news, isEnd: false });
      };
      return { send: (news) => forward(news as News), end, cancel: end };
    };
    const close = (stream: number): void => {
      const handlers = streams.get(stream);
      streams.delete(stream);
      handlers?.onEnd();
    };
    return {
      onMessage: ({ isEnd, stream, tenant }) => {
        if (isEnd) return close(stream);
        const follow = followOf(tenant);
        if (follow?.kind === 'bidi') streams.set(stream, follow.handle(replyOf(stream), context));
        else send({ stream, isEnd: true });
      },
      onDrain: () => {
        isWritable = true;
        for (const handlers of streams.values()) if (isWritable) handlers.onDrain?.();
      },
      onEnd: () => {
        cancel();
        for (const stream of streams.keys()) close(stream);
        reply.end();
      },
    };
  });

/** Returns the other schedulers as a tenant sees them. */
export function schedulersOfTenants(directory: SchedulerDirectory): (tenant: Tenant) => SchedulerDirectory {
  const peers = new WeakMap<RpcLink, FollowedTenants>();
  const linkOf = (link: RpcLink, tenant: Tenant): RpcLink => {
    const peer = peers.get(link) ?? new FollowedTenants(link);
    peers.set(link, peer);
    return peer.linkOf(tenant);
  };
  return (tenant) => ({
    name: directory.name,
    get isSettled(): boolean {
      return directory.isSettled;
    },
    links: () => new Map([...directory.links()].map(([name, link]) => [name, linkOf(link, tenant)])),
    onChange: (changed) => directory.onChange(changed),
  });
}

class FollowedTenants {
  readonly #link: RpcLink;
  readonly #links = new Map<Tenant, RpcLink>();
  readonly #streams = new Map<number, { readonly handlers: StreamHandlers<News>; last?: News }>();
  #shared: RpcStream<TenantFollowRequest> | undefined;
  #lastNumber = 0;

  constructor(link: RpcLink) {
    this.#link = link;
  }

  /** The link only supports `Follow`. */
  linkOf(tenant: Tenant): RpcLink {
    const link = this.#links.get(tenant) ?? {
      ...loopback([], this.#link.target),
      openStream: (_method, handlers) => this.#open(tenant, handlers as StreamHandlers<News>),
    };
    this.#links.set(tenant, link);
    return link;
  }

  #open(tenant: Tenant, handlers: StreamHandlers<News>): RpcStream<unknown> {
    const stream = ++this.#lastNumber;
    this.#streams.set(stream, { handlers });
    this.#shared ??= this.#link.openStream(SchedulerMethods.followTenants, {
      onMessage: (message) => this.#onMessage(message),
      onEnd: (error) => this.#onEnd(error),
    });
    this.#shared.send({ stream, tenant, isEnd: false });
    const cancel = (): void => {
      if (!this.#streams.delete(stream)) return;
      if (this.#streams.size > 0) return void this.#shared?.send({ stream, tenant, isEnd: true });
      this.#shared?.cancel();
      this.#shared = undefined;
    };
    return { send: () => true, end: cancel, cancel };
  }

  #onMessage({ isEnd, news, stream }: TenantNews): void {
    if (stream === HEARTBEAT.stream) {
      for (const { handlers, last } of this.#streams.values())
        if (last !== undefined) handlers.onMessage(last);
      return;
    }
    const followed = this.#streams.get(stream);
    if (followed === undefined) return;
    if (isEnd) {
      this.#streams.delete(stream);
      followed.handlers.onEnd();
    } else if (news !== undefined) {
      followed.last = statusOf(news);
      followed.handlers.onMessage(news);
    }
  }

  #onEnd(error: AppError | undefined): void {
    const ended = [...this.#streams.values()];
    this.#streams.clear();
    this.#shared = undefined;
    for (const { handlers } of ended) handlers.onEnd(error);
  }
}
