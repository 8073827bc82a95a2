/** Counts the runs of each scenario, and lists the failed ones. */
import type { Claim } from './checkers/checker.ts';
import { MECHANISM_NAMES } from './mechanisms.ts';

export interface RunResult {
  readonly scenario: string;
  readonly seed: number;
  readonly violated: readonly Claim[];
  readonly notifications: number;
  readonly excused: number;
  readonly simulatedMs: number;
  readonly tookMs: number;
  readonly mechanisms: readonly string[];
}

interface Total {
  seeds: number;
  notifications: number;
  excused: number;
  simulatedMs: number;
  tookMs: number;
  readonly red: number[];
  readonly mechanisms: Set<string>;
}

/** By name of the scenario. */
export type Tally = Map<string, Total>;

export function addTo(tally: Tally, result: RunResult): void {
  const { scenario, seed, violated, notifications, excused, simulatedMs, tookMs } = result;
  const total = tally.get(scenario) ?? {
    seeds: 0,
    notifications: 0,
    excused: 0,
    simulatedMs: 0,
    tookMs: 0,
    red: [],
    mechanisms: new Set<string>(),
  };
  tally.set(scenario, total);
  total.seeds += 1;
  total.notifications += notifications;
  total.excused += excused;
  total.simulatedMs += simulatedMs;
  total.tookMs += tookMs;
  if (violated.length > 0) total.red.push(seed);
  for (const name of result.mechanisms) total.mechanisms.add(name);
}

export function idleMechanismsText(tally: Tally): string {
  const idle = MECHANISM_NAMES.filter(
    (name) => ![...tally.values()].some(({ mechanisms }) => mechanisms.has(name)),
  );
  return idle.length === 0
    ? 'Every mechanism has acted\n'
    : idle.map((name) => `Never acted: ${name}\n`).join('');
}

export function textOf(tally: Tally): string {
  const lines = [...tally].map(([name, { seeds, notifications, excused, simulatedMs, tookMs, red }]) => {
    const seconds = (tookMs / 1000).toFixed(1);
    const speed = Math.round(simulatedMs / tookMs);
    const counts = `${seeds} seeds, ${red.length} red, ${notifications} notifications, ${excused} excused, ${seconds} s (${speed} times real time)`;
    return `${name.padEnd(16)} ${counts}${red.length === 0 ? '' : `; red: ${red.join(' ')}`}\n`;
  });
  return lines.join('');
}
