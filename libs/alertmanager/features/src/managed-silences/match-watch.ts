/**
 * @module alertmanager-features/managed-silences/match-watch
 *
 * Finds out when an alert last matched a silence, on any replica. Nothing is done when alerts arrive. Instead, one
 * firing alert is remembered for each silence, and all alerts are searched only while a silence has none.
 *
 * A replica that sees no match may simply be uninformed: it has just started, was paused, or is cut off. It must not
 * end a silence for everybody then.
 */
import type { Silences, AlertStore, RecordTable } from '@tocsin/alertmanager-core';
import type { ClusterPort } from '@tocsin/cluster-core';
import { nextSlice, type Timers, type WallMs } from '@tocsin/kernel';
import { isResolvedAt, msOf, type Fingerprint } from '@tocsin/model';
import { QUIET_MS } from '../common/silence-behaviour.ts';

const ALERTS_IN_TURN = 2_000;
/** A longer gap between two updates means that the process was paused or the clock was set. */
const GAP_MS = 60_000;
/** After this time, the missing replicas count as gone. Waiting for ever would hide the next incident. */
const MINORITY_WAIT_MS = 30 * 60_000;
/** A continuing match is reported to the other replicas this many times within the quiet time. */
const REPORTS = 5;

interface Deps {
  readonly timers: Timers;
  readonly cluster: Pick<ClusterPort, 'view'>;
  readonly alerts: Pick<AlertStore, 'get' | 'alerts'>;
  readonly silences: Pick<Silences, 'mutedBy'>;
  readonly matches: RecordTable<WallMs>;
}

interface Match {
  readonly fingerprint: Fingerprint;
  readonly at: WallMs;
}

export class MatchWatch {
  readonly #deps: Deps;
  readonly #own = new Map<string, Match>();
  #updatedAt: WallMs = -Infinity;
  #informedSince: WallMs = Infinity;
  #largestCluster = { replicas: 0, at: 0 };

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Tells whether this replica would have noticed a match by now. */
  get isInformed(): boolean {
    return this.#updatedAt - this.#informedSince >= QUIET_MS;
  }

  /** Returns 0 if no match is known. */
  matchedAt(id: string): WallMs {
    return Math.max(this.#own.get(id)?.at ?? 0, this.#deps.matches.get(id) ?? 0);
  }

  /** `quietTimes` has the silences to watch, by ID. It must be called several times a minute. */
  async update(quietTimes: ReadonlyMap<string, number>, now: WallMs): Promise<void> {
    if (this.#isInMinority(now) || Math.abs(now - this.#updatedAt) > GAP_MS) this.#informedSince = now;
    this.#updatedAt = now;
    const { alerts, matches } = this.#deps;
    for (const [id, { fingerprint }] of this.#own) {
      const alert = alerts.get(fingerprint);
      if (!quietTimes.has(id)) this.#own.delete(id);
      else if (alert !== undefined && !isResolvedAt(alert, now)) this.#own.set(id, { fingerprint, at: now });
    }
    if ([...quietTimes.keys()].some((id) => this.#own.get(id)?.at !== now))
      await this.#search(quietTimes, now);
    for (const [id, quietMs] of quietTimes) {
      const at = this.#own.get(id)?.at ?? 0;
      const unreportedMs = at - (matches.get(id) ?? 0);
      if (unreportedMs > (at === now ? quietMs / REPORTS : 0)) void matches.put(id, at, now + 2 * quietMs);
    }
  }

  /** Resolved alerts count with their end, so that one that fired only between two updates is noticed. */
  async #search(watched: ReadonlyMap<string, unknown>, now: WallMs): Promise<void> {
    const { alerts, silences, timers } = this.#deps;
    let count = 0;
    for (const { labels, endsAt } of alerts.alerts()) {
      const at = Math.min(now, msOf(endsAt));
      for (const id of silences.mutedBy(labels, labels.fingerprint, now))
        if (watched.has(id) && at > (this.#own.get(id)?.at ?? 0))
          this.#own.set(id, { fingerprint: labels.fingerprint, at });
      if (++count % ALERTS_IN_TURN === 0) await nextSlice(timers, 'repair');
    }
  }

  #isInMinority(now: WallMs): boolean {
    const { members } = this.#deps.cluster.view();
    const replicas = members.filter(({ isTocsin, isAbsent }) => isTocsin && !isAbsent).length;
    if (replicas >= this.#largestCluster.replicas || now - this.#largestCluster.at > MINORITY_WAIT_MS)
      this.#largestCluster = { replicas, at: now };
    return 2 * replicas < this.#largestCluster.replicas;
  }
}
