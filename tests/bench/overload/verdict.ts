/** Decides whether the figures of a row meet its goal. */

export interface Figure {
  readonly what: string;
  /** `Infinity` is a time that never came. A text says why there is no number. */
  readonly value: number | string;
  readonly unit?: 's' | 'm' | 'MiB';
  /** The highest value that meets Tocsin's goal. */
  readonly max?: number;
  /** The value of the real Alertmanager replaces `max`, if it was measured in the same run. */
  readonly isComparedWithReal?: boolean;
}

/** The figures of one program, or the reason why there are none. */
export type Result = readonly Figure[] | string;

export interface Verdict {
  readonly outcome: 'met' | 'MISSED' | 'not measured';
  readonly reasons: readonly string[];
}

function amount(value: number | string, unit: Figure['unit']): string {
  if (typeof value === 'string') return value;
  if (value === Infinity) return 'not reached';
  const number = value.toLocaleString('en-US', {
    maximumFractionDigits: value < 10 ? 2 : unit === 's' ? 1 : 0,
  });
  return unit === undefined || unit === 'm' ? `${number}${unit ?? ''}` : `${number} ${unit}`;
}

const shown = ({ what, value, unit }: Figure): string => `${what}: ${amount(value, unit)}`;

export const cellOf = (result: Result): string =>
  typeof result === 'string' ? result : result.map(shown).join('; ');

/** A missed goal counts even if other figures are unknown. An unknown figure never counts as met. */
export function verdictOf(tocsin: Result, real: Result): Verdict {
  if (typeof tocsin === 'string') return { outcome: 'not measured', reasons: [] };
  const [missed, unknown, notes]: [string[], string[], string[]] = [[], [], []];
  for (const figure of tocsin) {
    const { what, value, unit, isComparedWithReal = false } = figure;
    let { max } = figure;
    if (max === undefined) continue;
    if (isComparedWithReal) {
      const ofReal = typeof real === 'string' ? undefined : real.find((each) => each.what === what)?.value;
      if (typeof ofReal === 'number') max = ofReal;
      else notes.push(`${what} was compared with a recorded ${amount(max, unit)}`);
    }
    if (typeof value === 'string' || Number.isNaN(value - max)) unknown.push(shown(figure));
    else if (value > max) missed.push(`${shown(figure)}, allowed ${amount(max, unit)}`);
  }
  const outcome = missed.length > 0 ? 'MISSED' : unknown.length > 0 ? 'not measured' : 'met';
  return { outcome, reasons: [...missed, ...unknown, ...notes] };
}

/** Returns 0 if all goals were met, 1 if one was missed, and otherwise 2. */
export function exitCodeOf(verdicts: readonly Verdict[]): number {
  if (verdicts.some(({ outcome }) => outcome === 'MISSED')) return 1;
  return verdicts.every(({ outcome }) => outcome === 'met') ? 0 : 2;
}
