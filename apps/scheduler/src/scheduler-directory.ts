/**
 * Finds the other schedulers by gossip. The name of each member contains its gRPC port:
 * `scheduler-0;grpc=9097`. So they need to exchange nothing but the list of members.
 */
import { formatHostPort, parseHostPort, type ClusterPort, type ClusterView } from '@tocsin/cluster-core';
import type { RpcLink } from '@tocsin/kernel';
import type { SchedulerDirectory } from '@tocsin/scheduler-service';

const MEMBER = /^(.+);grpc=(\d+)$/;

export const memberName = (replica: string, grpcPort: number): string => `${replica};grpc=${grpcPort}`;

export class GossipDirectory implements SchedulerDirectory {
  readonly name: string;
  readonly #dial: (target: string) => RpcLink;
  readonly #links = new Map<string, RpcLink>();
  readonly #listeners = new Set<() => void>();
  #cluster: ClusterPort | undefined;

  constructor(name: string, dial: (target: string) => RpcLink) {
    this.name = name;
    this.#dial = dial;
  }

  /** Rejects with AppError as `ClusterPort.start` does. */
  async join(cluster: ClusterPort): Promise<void> {
    this.#cluster = cluster;
    await cluster.start({ onEntries: () => undefined, onView: (view) => this.#look(view) });
  }

  async leave(): Promise<void> {
    await this.#cluster?.leave();
    for (const link of this.#links.values()) link.close();
  }

  get isSettled(): boolean {
    return this.#cluster?.view().status === 'ready';
  }

  links(): ReadonlyMap<string, RpcLink> {
    return this.#links;
  }

  onChange(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => void this.#listeners.delete(changed);
  }

  #look({ members }: ClusterView): void {
    const targets = new Map<string, string>();
    for (const { address, isSelf, name } of members) {
      const [, replica, port] = MEMBER.exec(name) ?? [];
      if (isSelf || replica === undefined) continue;
      targets.set(replica, formatHostPort(parseHostPort(address, 'scheduler').host, Number(port)));
    }
    for (const [replica, link] of this.#links) {
      if (targets.get(replica) === link.target) continue;
      this.#links.delete(replica);
      link.close();
    }
    for (const [replica, target] of targets)
      if (!this.#links.has(replica)) this.#links.set(replica, this.#dial(target));
    for (const changed of this.#listeners) changed();
  }
}
