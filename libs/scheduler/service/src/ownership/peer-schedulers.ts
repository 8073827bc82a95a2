/**
 * @module scheduler-service/ownership/peer-schedulers
 *
 * Follows the other schedulers, each through its own stream. A scheduler that has sent nothing for a while,
 * or whose stream has ended, counts as silent. We do not rely on it to evaluate anything.
 */
import type { Cancel, Clock, MonoMs, RpcLink, RpcStream, Timers } from '@tocsin/kernel';
import { SchedulerMethods } from '@tocsin/contracts';
import type { FollowRequest, News } from '@tocsin/contracts';
import type { StoredRow } from '../rules/instance-store.ts';
import type { Copies } from './copies.ts';
import type { SchedulerStatus } from './followers.ts';

/** Six heartbeats. */
export const SILENT_AFTER_MS = 1_500;
const RETRY_MS = 500;

/** The known schedulers. */
export interface SchedulerDirectory {
  /**
   * Name of this replica. It must not change after a restart, so that the replica gets the same groups again.
   */
  readonly name: string;
  /** Whether the first lookup of the other schedulers is complete. */
  readonly isSettled: boolean;
  /** Connections to the other schedulers, by name. */
  links(): ReadonlyMap<string, RpcLink>;
  onChange(changed: () => void): Cancel;
}

interface PeerScheduler {
  readonly name: string;
  /** Undefined if it is silent. */
  readonly status: SchedulerStatus | undefined;
}

interface PeerSchedulersDeps {
  readonly directory: SchedulerDirectory;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly copies: Copies;
  /** Called for each row that was not known yet. */
  readonly onRow: (row: StoredRow) => void;
  /** Called when a scheduler may have appeared, disappeared or changed. */
  readonly onPeersChanged: () => void;
}

export class PeerSchedulers {
  readonly #deps: PeerSchedulersDeps;
  readonly #followed = new Map<string, FollowedPeer>();
  #cancel: Cancel = () => undefined;

  constructor(deps: PeerSchedulersDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#cancel = this.#deps.directory.onChange(() => this.#follow());
    this.#follow();
  }

  stop(): void {
    this.#cancel();
    for (const each of this.#followed.values()) each.stop();
    this.#followed.clear();
  }

  /** Forgets the state of the others, and asks all of them to send it again. */
  startOver(): void {
    this.stop();
    this.start();
  }

  /** Whether all other schedulers have sent their complete state. */
  get isWhole(): boolean {
    return this.#deps.directory.isSettled && [...this.#followed.values()].every(({ isWhole }) => isWhole);
  }

  /** Sorted by name. */
  list(now: MonoMs): readonly PeerScheduler[] {
    return [...this.#followed.values()]
      .map(({ lastMessageAt, name, status }) => ({
        name,
        status: now - lastMessageAt > SILENT_AFTER_MS ? undefined : status,
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  #follow(): void {
    const links = this.#deps.directory.links();
    for (const [name, followed] of this.#followed) {
      if (links.get(name) === followed.link) continue;
      followed.stop();
      this.#followed.delete(name);
    }
    for (const [name, link] of links) {
      if (!this.#followed.has(name)) this.#followed.set(name, new FollowedPeer(name, link, this.#deps));
    }
    this.#deps.onPeersChanged();
  }
}

class FollowedPeer {
  readonly name: string;
  readonly link: RpcLink;
  status: SchedulerStatus | undefined;
  lastMessageAt: MonoMs = -Infinity;
  isWhole = false;
  readonly #deps: PeerSchedulersDeps;
  #stream: RpcStream<FollowRequest> | undefined;
  #cancelRetry: Cancel = () => undefined;

  constructor(name: string, link: RpcLink, deps: PeerSchedulersDeps) {
    this.name = name;
    this.link = link;
    this.#deps = deps;
    this.#open();
  }

  stop(): void {
    this.#cancelRetry();
    this.#stream?.cancel();
  }

  #open(): void {
    this.#stream = this.link.openStream(SchedulerMethods.follow, {
      onMessage: (news) => this.#onMessage(news),
      onEnd: () => {
        this.status = undefined;
        this.isWhole = false;
        this.#cancelRetry = this.#deps.timers.after(RETRY_MS, () => this.#open());
        this.#deps.onPeersChanged();
      },
    });
    this.#stream.send({ follower: this.#deps.directory.name });
  }

  #onMessage({ groups, instances, isEvaluating, isWhole, rulesHash }: News): void {
    const { clock, copies, onPeersChanged, onRow } = this.#deps;
    for (const { atMs, expiresAtMs, id, ruleKey, state } of instances) {
      const row = { rule: ruleKey, id, at: atMs, expiresAtMs, bytes: state };
      if (copies.merge(row)) onRow(row);
    }
    for (const report of groups) copies.report(report);
    const now = clock.mono();
    const { status } = this;
    const isNews =
      now - this.lastMessageAt > SILENT_AFTER_MS ||
      (isWhole && !this.isWhole) ||
      status?.rulesHash !== rulesHash ||
      status.isEvaluating !== isEvaluating;
    this.lastMessageAt = now;
    this.isWhole ||= isWhole;
    if (!isNews) return;
    this.status = { rulesHash, isEvaluating };
    onPeersChanged();
  }
}
