/**
 * @module scheduler-evaluation/schedule
 *
 * Decides when rules are evaluated: at `offset + n * interval`. The offset depends only on names. So all replicas
 * evaluate a rule at the same times, no matter when they started, and different rules are spread over the
 * interval.
 */
import type { WallMs } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { GrafanaGroup } from './grafana/rule.ts';
import type { RuleGroup } from './rule.ts';

export interface Schedule {
  readonly intervalMs: number;
  /** 0 <= offset < interval. */
  readonly offsetMs: number;
}

/**
 * Like Prometheus, takes the XXH64 of the names modulo the interval in nanoseconds. Fractions of a millisecond are
 * cut off.
 */
export function scheduleOf(
  group: Pick<RuleGroup, 'evaluationOffsetMs' | 'file' | 'intervalMs' | 'name'>,
): Schedule {
  const { evaluationOffsetMs, intervalMs } = group;
  if (evaluationOffsetMs !== undefined) return { intervalMs, offsetMs: evaluationOffsetMs };
  const { hash } = LabelSet.of([
    ['file', group.file],
    ['name', group.name],
  ]);
  const offsetNanos = BigInt(`0x${hash}`) % (BigInt(intervalMs) * 1_000_000n);
  return { intervalMs, offsetMs: Number(offsetNanos / 1_000_000n) };
}

export interface Ticks {
  /** Grafana rules are evaluated at multiples of this interval in Unix time. */
  readonly baseIntervalMs: number;
  /** Shorter intervals are raised to this value. */
  readonly minIntervalMs: number;
  /** `never`: all rules with the same interval are evaluated at the same tick. */
  readonly jitter: 'never' | 'group' | 'rule';
}

/** The schedule of a Grafana rule. With jitter by group, all rules of a group have the same one. */
export function tickScheduleOf(
  group: Pick<GrafanaGroup, 'folderUid' | 'name' | 'intervalMs'>,
  ruleUid: string,
  { baseIntervalMs, jitter, minIntervalMs }: Ticks,
): Schedule {
  const ticks = Math.ceil(Math.max(group.intervalMs, minIntervalMs) / baseIntervalMs);
  const names = LabelSet.of([
    ['file', group.folderUid],
    ['name', group.name],
    ...(jitter === 'rule' ? [['uid', ruleUid] as const] : []),
  ]);
  const offset = jitter === 'never' ? 0 : Number(BigInt(`0x${names.hash}`) % BigInt(ticks));
  return { intervalMs: ticks * baseIntervalMs, offsetMs: offset * baseIntervalMs };
}

/** About twice the CPU time of an evaluation, including that of the data source. */
const START_STEP_MS = 1;

/**
 * How long after its tick a rule starts. On average the rules are a millisecond apart, so a few rules start almost
 * at once, while ten thousand do not query their data source at the same time. Always less than the base interval.
 */
export function startDelayOf(ruleKey: string, rulesPerTick: number, baseIntervalMs: number): number {
  const share = Number.parseInt(LabelSet.of([['rule', ruleKey]]).hash.slice(0, 8), 16) / 2 ** 32;
  return share * Math.min(rulesPerTick * START_STEP_MS, baseIntervalMs);
}

/** The latest slot that is not after `now`. */
export function slotAt({ intervalMs, offsetMs }: Schedule, now: WallMs): WallMs {
  return Math.floor((now - offsetMs) / intervalMs) * intervalMs + offsetMs;
}

interface NextSlot {
  /** The evaluation time. It is always later than the previous slot. */
  readonly slot: WallMs;
  /** Time until then. 0 if the slot has already come. */
  readonly waitMs: number;
  /** Number of slots in between that are skipped. */
  readonly missed: number;
}

/**
 * Finds the slot after `last`. If several slots have passed, only the latest one is evaluated, and the others are
 * missed.
 *
 * After the clock was set back, slots continue as if it had not been. So no slot is repeated, and the wait is
 * never longer than an interval.
 */
export function nextSlot(schedule: Schedule, last: WallMs, now: WallMs): NextSlot {
  const due = last + schedule.intervalMs;
  const latest = slotAt(schedule, now);
  const slot = Math.max(due, latest);
  const waitMs = Math.min(Math.max(slot - now, 0), schedule.intervalMs);
  return { slot, waitMs, missed: Math.round((slot - due) / schedule.intervalMs) };
}
