/** Lets the groups of a tenant keep their schedules across restarts and reloads. */
import { messageOf, type GroupCommitter, type RowWaiter, type StateRow, type WallMs } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { Dispatcher, ResumedGroup } from './dispatcher.ts';
import { FormerGroups, groupStateRow, restoredGroupStates } from './group-state.ts';
import type { Group } from './group.ts';
import type { CoveredUntil } from '../notification/flush-context.ts';
import type { AlertmanagerParts } from '../parts.ts';

/** Rows of groups are kept this long after their next tick, so that groups keep their schedule after a long outage. */
const GROUP_STATE_KEPT_MS = 5 * 24 * 3_600_000;

interface Deps {
  readonly tenant: Tenant;
  readonly parts: AlertmanagerParts;
  readonly committer: GroupCommitter;
}

const flushId = (receiver: string, key: string): string => `${receiver}\u0000${key}`;

export class GroupSchedules {
  /** The groups that new ones may continue. */
  former: FormerGroups<ResumedGroup> = new FormerGroups();
  /** The previous dispatcher, during a reload. */
  replaced: Dispatcher | undefined;
  readonly #deps: Deps;
  /** Flushes that were in progress at the last reload, until they end. */
  readonly #flushesBefore = new Map<string, Promise<CoveredUntil>>();
  /** Never decreases, unlike the clock, because the store refuses rows that are older than the stored ones. */
  #savedAt: WallMs = 0;
  readonly #waiter: RowWaiter = {
    reject: (error, { key }) =>
      this.#deps.parts.logger.debug('Cannot store the timer state of a group', {
        key,
        err: messageOf(error),
      }),
  };

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Without rows, the restored groups are forgotten. */
  restore(rows: readonly StateRow[] = []): void {
    this.former = new FormerGroups(restoredGroupStates(rows, this.#deps.parts.settings.replica));
  }

  /** The groups that `regroup` creates continue those of the dispatcher `before`. */
  handOver(before: Dispatcher, regroup: () => void): void {
    const unreleased = this.former;
    this.former = unreleased.and(before.states());
    this.replaced = before;
    for (const [{ key, route }, flush] of before.flushing()) {
      const id = flushId(route.receiver, key);
      this.#flushesBefore.set(id, flush);
      void flush.finally(() => {
        if (this.#flushesBefore.get(id) === flush) this.#flushesBefore.delete(id);
      });
    }
    regroup();
    this.former = unreleased;
    this.replaced = undefined;
  }

  flushBefore(receiver: string, key: string): Promise<CoveredUntil> | undefined {
    return this.#flushesBefore.get(flushId(receiver, key));
  }

  /** The row of a deleted group expires at once, so that a later group with the same key starts a new schedule. */
  save({ collected, flushes, flushingSince, id, isGone, lastFlushAt, nextFlushAt, wasFiring }: Group): void {
    const { committer, parts, tenant } = this.#deps;
    if (parts.isReplay === true) return;
    const now = (this.#savedAt = Math.max(parts.clock.wall(), this.#savedAt));
    const row = groupStateRow({
      tenant,
      replica: parts.settings.replica,
      groupId: id,
      state: {
        lastFlushAt: collected === undefined ? lastFlushAt : (flushingSince ?? lastFlushAt),
        nextFlushAt,
        flushes,
        wasFiring,
        collected,
      },
      now,
      expiresAtMs: isGone ? now : nextFlushAt + GROUP_STATE_KEPT_MS,
    });
    committer.enqueue('group', row, this.#waiter, collected === undefined ? 'later' : 'now');
  }
}
