import type { Tile } from '@tocsin/api';
import { expect, it } from 'vitest';
import { layoutOf } from './layout.ts';

const tile = (value: string): Tile => ({
  value,
  unacknowledged: 1,
  acknowledged: 0,
  takenBy: [],
  worst: null,
});

it('sorts tiles by name, and adds the requested teams that have no alerts', () => {
  const { shown } = layoutOf([tile('shop'), tile('data')], ['search', 'shop']);
  expect(shown.map(({ unacknowledged, value }) => `${value} ${unacknowledged}`)).toEqual([
    'data 1',
    'search 0',
    'shop 1',
  ]);
});

it('never hides the most urgent tile, whatever its name', () => {
  const { hidden, shown } = layoutOf(
    [tile('zoo'), ...Array.from({ length: 30 }, (_, index) => tile(`a${index}`))],
    [],
  );
  expect([shown.at(-1)?.value, hidden]).toEqual(['zoo', 11]);
});
