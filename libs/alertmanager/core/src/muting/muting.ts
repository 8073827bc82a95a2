/**
 * @module alertmanager-core/muting/muting
 *
 * Removes the alerts of a flush that are inhibited, silenced, or muted by a time interval
 * (tests/conformance/spec/alertmanager.md 6.1, stages 2 to 5). It is called several times during a flush, since the result
 * may change while the flush waits. Each result is reported and counted once.
 */
import type { Clock, Meter, WallMs } from '@tocsin/kernel';
import type { Decision, Fingerprint, NamedTimeInterval, Tenant } from '@tocsin/model';
import { timeMute } from './mute.ts';
import type { FlushAlert } from '../groups/group-rules.ts';
import type { Inhibitor } from './inhibit.ts';
import type { Emit } from '../emit.ts';
import type { Group } from '../groups/group.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import { about } from '../notification/flush-context.ts';
import type { ReplicatedLog } from '../replication/replicated-log.ts';

type SuppressionReason = 'inhibition' | 'active_time_interval' | 'mute_time_interval' | 'silence';

interface Deps {
  readonly tenant: Tenant;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly emit: Emit;
  readonly log: ReplicatedLog;
  readonly intervals: ReadonlyMap<string, NamedTimeInterval>;
  readonly onSuppressed: (fingerprint: Fingerprint, isSuppressed: boolean) => void;
}

interface Flush {
  readonly inhibitor: Inhibitor;
  readonly group: Group;
}

/** Belongs to one flush of one group. */
export class Muting {
  readonly #deps: Deps;
  readonly #flush: Flush;
  /** Results that were reported already. Most flushes have none. */
  #found: Set<string> | undefined;

  constructor(deps: Deps, flush: Flush) {
    this.#deps = deps;
    this.#flush = flush;
  }

  /** Returns the alerts that are not suppressed now. */
  left(alerts: readonly FlushAlert[]): readonly FlushAlert[] {
    const now = this.#deps.clock.wall();
    return this.#unsilenced(this.#inTime(this.#uninhibited(alerts, now), now), now);
  }

  /** Like `left`, for a part of the alerts. A time interval mutes the whole group, so only `left` reports it. */
  prepare(alerts: readonly FlushAlert[]): readonly FlushAlert[] {
    const { clock, intervals } = this.#deps;
    const { group } = this.#flush;
    const now = clock.wall();
    const uninhibited = this.#uninhibited(alerts, now);
    const isMuted = timeMute(group.route, intervals, now) !== undefined;
    return isMuted ? [] : this.#unsilenced(uninhibited, now);
  }

  #uninhibited(alerts: readonly FlushAlert[], now: WallMs): readonly FlushAlert[] {
    const { onSuppressed } = this.#deps;
    const { inhibitor, group } = this.#flush;
    return alerts.filter(({ alert: { labels } }) => {
      const { fingerprint } = labels;
      const found = inhibitor.mutes(labels, now);
      onSuppressed(fingerprint, found !== undefined);
      if (found === undefined) return true;
      const { by, rule } = found;
      this.#report('inhibition', [fingerprint], {
        type: 'inhibited',
        ...about(group),
        fingerprint,
        by,
        rule,
      });
      return false;
    });
  }

  #inTime(alerts: readonly FlushAlert[], now: WallMs): readonly FlushAlert[] {
    const { group } = this.#flush;
    const muted = timeMute(group.route, this.#deps.intervals, now);
    group.mutedBy = muted?.by ?? [];
    if (muted === undefined) return alerts;
    const { by, isOutsideActive } = muted;
    const reason = isOutsideActive ? 'active_time_interval' : 'mute_time_interval';
    const fingerprints = alerts.map(({ alert }) => alert.labels.fingerprint);
    this.#report(reason, fingerprints, { type: 'muted', ...about(group), by, isOutsideActive });
    return [];
  }

  #unsilenced(alerts: readonly FlushAlert[], now: WallMs): readonly FlushAlert[] {
    const { log, onSuppressed } = this.#deps;
    return alerts.filter(({ alert: { labels } }) => {
      const { fingerprint } = labels;
      const by = log.silences.mutedBy(labels, fingerprint, now);
      if (by.length === 0) return true;
      log.silences.noteHiding(by, now);
      onSuppressed(fingerprint, true);
      this.#report('silence', [fingerprint], {
        type: 'silenced',
        ...about(this.#flush.group),
        fingerprint,
        by,
      });
      return false;
    });
  }

  /** Does nothing if this flush has reported all of it before. */
  #report(reason: SuppressionReason, fingerprints: readonly Fingerprint[], decision: Decision): void {
    const { meter, emit, tenant } = this.#deps;
    const news = fingerprints.filter((fingerprint) => this.#found?.has(`${reason} ${fingerprint}`) !== true);
    if (news.length === 0) return;
    this.#found ??= new Set();
    for (const fingerprint of news) this.#found.add(`${reason} ${fingerprint}`);
    meter.add(metrics.suppressed, news.length, { reason });
    emit(tenant, decision);
  }
}
