import { LabelSet } from '@tocsin/model';
import type { Sample } from '@tocsin/scheduler-evaluation';
import { describe, expect, it } from 'vitest';
import { NOON, VirtualTime } from '../testing/world.ts';
import { SampleHistory, type HistoryLimits } from './sample-history.ts';

const sample = (pod: string, value: number): Sample => ({ labels: LabelSet.fromObject({ pod }), value });

/** Records one scrape in each second from noon, and returns what is kept. */
async function keptOf(limits: Partial<HistoryLimits>, scrapes: readonly (readonly Sample[])[]) {
  const time = new VirtualTime();
  const history = new SampleHistory(time, limits);
  for (const samples of scrapes) {
    for (const expr of ['cpu > 80', 'cpu > 90']) history.record(expr, time.wall(), () => samples);
    await time.pass(1000);
  }
  const { isIncomplete, range, since } = history.read('cpu');
  const steps = [...range({ from: NOON, to: time.wall(), stepMs: 1000 }, 1000).values()];
  return { since, isIncomplete, values: steps.map((samples) => samples.map(({ value }) => value)) };
}

describe('SampleHistory', () => {
  it.each([{ ageMs: 2000 }, { snapshots: 2 }, { samples: 4 }, { series: 3 }])(
    'drops the oldest samples above the limit %o',
    async (limits) => {
      const scrapes = [1, 2, 3, 4, 5].map((value) => [sample('stable', 0), sample(`new-${value}`, value)]);
      expect(await keptOf(limits, scrapes)).toEqual({
        since: NOON + 3000,
        isIncomplete: false,
        values: [
          [0, 4],
          [0, 5],
        ],
      });
    },
  );

  it('keeps the highest and the lowest of too many series, and reports that others are missing', async () => {
    const samples = [5, 9, 1, 4].map((value) => sample(`pod-${value}`, value));
    expect(await keptOf({ seriesPerSnapshot: 2 }, [samples])).toMatchObject({
      isIncomplete: true,
      values: [[9, 1]],
    });
  });

  it('leaves out a series with long labels, and reports that it is missing', async () => {
    const samples = [sample('x'.repeat(1000), 1), sample('a', 2)];
    expect(await keptOf({}, [samples])).toMatchObject({ isIncomplete: true, values: [[2]] });
  });
});
