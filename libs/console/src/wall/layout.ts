import type { Tile } from '@tocsin/api';

/** More tiles cannot be read from a distance. */
const SHOWN_MAX = 20;

interface Layout {
  readonly shown: readonly Tile[];
  readonly hidden: number;
  readonly columns: number;
}

/**
 * Keeps the most urgent tiles, which come first, and sorts them by name, so that a team stays in its place when its
 * state changes. The values in `always` get a tile even without alerts.
 */
export function layoutOf(tiles: readonly Tile[], always: readonly string[]): Layout {
  const quiet = [...new Set(always)]
    .filter((value) => !tiles.some((tile) => tile.value === value))
    .map((value): Tile => ({ value, unacknowledged: 0, acknowledged: 0, takenBy: [], worst: null }));
  const all = [...tiles, ...quiet];
  const shown = all
    .slice(0, SHOWN_MAX)
    .sort((left, right) => left.value.localeCompare(right.value, 'en', { numeric: true }));
  return {
    shown,
    hidden: all.length - shown.length,
    columns: Math.max(2, Math.ceil(Math.sqrt(shown.length))),
  };
}
