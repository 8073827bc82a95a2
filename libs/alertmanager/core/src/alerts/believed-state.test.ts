import { instantOf, LabelSet, type Alert } from '@tocsin/model';
import { expect, it } from 'vitest';
import { believedState } from './believed-state.ts';

const MINUTE = 60_000;
const labels = LabelSet.fromObject({ alertname: 'Down' });
/** It was last sent at minute 100, and ends at minute 104. */
const alert: Alert = {
  labels,
  annotations: LabelSet.fromObject({}),
  startsAt: instantOf(90 * MINUTE),
  updatedAt: instantOf(100 * MINUTE),
  endsAt: instantOf(104 * MINUTE),
  isTimeout: false,
  generatorUrl: '',
  traceparent: '',
};

it.each([
  // row, stored, sent, the entry lists it as, minute of the entry, minute now, result
  [1, 'ended', 'often', 'firing', 105, 110, 'firing'],
  [2, 'ended', 'once', 'firing', 105, 110, undefined],
  [2, 'ended', 'often', 'firing', 103, 110, undefined],
  [2, 'ended', 'often', 'resolved', 105, 110, undefined],
  [2, 'firing', 'often', 'firing', 95, 200, undefined],
  [3, 'firing', 'often', 'nothing', 95, 105, 'over'],
  [3, 'firing', 'often', 'nothing', 101, 102, 'over'],
  [4, 'firing', 'once', 'nothing', 95, 165, 'over'],
  [5, 'firing', 'once', 'resolved', 101, 102, 'over'],
  [5, 'firing', 'once', 'nothing', 105, 110, 'over'],
  [6, 'firing', 'once', 'nothing', 101, 163, undefined],
  [6, 'firing', 'often', 'resolved', 95, 102, undefined],
])(
  'row %d: stored as %s, sent %s, logged as %s at %d, restored at %d',
  (_, stored, sent, listed, at, now, result) => {
    const hashes = (as: string): readonly string[] => (listed === as ? [labels.hash] : []);
    const entry = { at: instantOf(at * MINUTE), firing: hashes('firing'), resolved: hashes('resolved') };
    const restored = { alert, isOver: stored === 'ended', resendMs: sent === 'often' ? MINUTE : 0 };
    expect(believedState(restored, [entry], now * MINUTE)).toBe(result);
  },
);
