/**
 * Waits until the other replicas have merged the silences and records that a request has changed. Changes are not
 * attributed to requests: one that happens at the same time is awaited, too, which is harmless.
 */
import type { ChannelEntry, ChannelName, ClusterPort, EntryStamp } from '@tocsin/cluster-core';
import { delay, type Seams } from '@tocsin/kernel';
import { compareInstants } from '@tocsin/model';

/** The gateway answers within 5 seconds, which includes this time. */
const WAIT_MS = 4_500;
const CHECK_EVERY_MS = 10;

/** The newest version of each changed entry, with the peers that have merged it. */
type Changes = Map<string, { readonly version: ChannelEntry; readonly peers: Set<string> }>;

interface Deps extends Pick<Seams, 'clock' | 'timers'> {
  readonly cluster: Pick<ClusterPort, 'view'>;
}

export class ConfirmedChanges {
  readonly #deps: Deps;
  readonly #requests = new Set<{ readonly changes: Changes; isRunning: boolean }>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** `peers` have merged all that `change` has broadcast. It is undefined if nothing was broadcast. */
  async run<T>(
    change: () => Promise<T> | T,
  ): Promise<{ readonly result: T; readonly peers: readonly string[] | undefined }> {
    const deadline = this.#deps.clock.mono() + WAIT_MS;
    const changes: Changes = new Map();
    const request = { changes, isRunning: true };
    this.#requests.add(request);
    try {
      const result = await change();
      request.isRunning = false;
      return { result, peers: changes.size === 0 ? undefined : await this.#confirmers(changes, deadline) };
    } finally {
      this.#requests.delete(request);
    }
  }

  readonly onBroadcast = (channel: ChannelName, entry: ChannelEntry): void => {
    for (const { changes, isRunning } of this.#requests)
      if (isRunning) changes.set(`${channel}\0${entry.key}`, { version: entry, peers: new Set() });
  };

  onAcknowledged(peer: string, stamps: readonly EntryStamp[]): void {
    for (const { changes } of this.#requests) {
      for (const stamp of stamps) {
        const change = changes.get(`${stamp.channel}\0${stamp.key}`);
        if (change !== undefined && compareInstants(stamp, change.version) >= 0) change.peers.add(peer);
      }
    }
  }

  /** Foreign members never acknowledge anything, so they are not awaited. */
  async #confirmers(changes: Changes, deadline: number): Promise<readonly string[]> {
    const { clock, cluster, timers } = this.#deps;
    const hasAll = (name: string): boolean => [...changes.values()].every(({ peers }) => peers.has(name));
    for (;;) {
      const others = cluster.view().members.filter(({ isSelf, isTocsin }) => isTocsin && !isSelf);
      if (clock.mono() >= deadline || others.every(({ isAbsent, name }) => isAbsent || hasAll(name)))
        return others.map(({ name }) => name).filter(hasAll);
      await delay(timers, CHECK_EVERY_MS);
    }
  }
}
