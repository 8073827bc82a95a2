/** Counts the runs of each scenario, and lists the failed ones. */

export interface RunResult {
  readonly scenario: string;
  readonly seed: number;
  readonly isRed: boolean;
  readonly notifications: number;
  readonly excused: number;
  readonly simulatedMs: number;
  readonly tookMs: number;
}

interface Total {
  seeds: number;
  notifications: number;
  excused: number;
  simulatedMs: number;
  tookMs: number;
  readonly red: number[];
}

/** By name of the scenario. */
export type Tally = Map<string, Total>;

export function addTo(tally: Tally, result: RunResult): void {
  const { scenario, seed, isRed, notifications, excused, simulatedMs, tookMs } = result;
  const total = tally.get(scenario) ?? {
    seeds: 0,
    notifications: 0,
    excused: 0,
    simulatedMs: 0,
    tookMs: 0,
    red: [],
  };
  tally.set(scenario, total);
  total.seeds += 1;
  total.notifications += notifications;
  total.excused += excused;
  total.simulatedMs += simulatedMs;
  total.tookMs += tookMs;
  if (isRed) total.red.push(seed);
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
