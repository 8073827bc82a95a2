import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SETTLE_MS, unwatched, watchSource } from './source-watch.ts';
import type { OutageChange, SourceSize, SourceWatch } from './source-watch.ts';

const HOLD_MS = 900_000;

interface Look {
  readonly size: SourceSize;
  readonly afterMs: number;
}
const looks = (sizes: fc.Arbitrary<SourceSize>): fc.Arbitrary<readonly Look[]> =>
  fc.array(fc.record({ size: sizes, afterMs: fc.integer({ min: 1, max: 120_000 }) }), { maxLength: 60 });

const anySize = fc.oneof(fc.constantFrom<SourceSize>('away', 0), fc.integer({ min: 0, max: 1_000 }));

function play(
  given: readonly Look[],
  see: (step: {
    readonly before: SourceWatch;
    readonly after: SourceWatch;
    readonly change: OutageChange | undefined;
    readonly size: SourceSize;
    readonly now: number;
  }) => void,
): void {
  let watch = unwatched;
  let now = 0;
  for (const { afterMs, size } of given) {
    now += afterMs;
    const { change, watch: after } = watchSource(watch, size, now, HOLD_MS);
    see({ before: watch, after, change, size, now });
    watch = after;
  }
}

describe('the watch on the series of a data source', () => {
  it('reports no outage while the source has any series', () => {
    fc.assert(
      fc.property(looks(fc.integer({ min: 1, max: 1_000 })), (given) =>
        play(given, ({ after }) => expect(after.outage).toBeUndefined()),
      ),
    );
  });

  it('holds alerts of a source that answers no longer than allowed, and not again for the same loss', () => {
    fc.assert(
      fc.property(looks(anySize), (given) => {
        let answeringSince: number | undefined;
        play([{ size: 1_000, afterMs: 1 }, ...given], ({ after, now, size }) => {
          if (size === 'away' || after.outage === undefined) answeringSince = undefined;
          else expect(now - (answeringSince ??= now)).toBeLessThan(HOLD_MS);
        });
        const lasting = Array.from({ length: 100 }, () => ({ size: 0, afterMs: 60_000 }));
        const changes: OutageChange[] = [];
        play([{ size: 1_000, afterMs: 1 }, ...lasting], ({ change }) => {
          if (change !== undefined) changes.push(change);
        });
        expect(changes).toEqual(['began', 'given-up']);
      }),
    );
  });

  it('is in an outage whenever the source does not answer, even if it never has', () => {
    fc.assert(
      fc.property(looks(anySize), (given) =>
        play(given, ({ after, before, now, size }) => {
          if (size === 'away') expect(after.outage?.since).toBe(before.outage?.since ?? now);
        }),
      ),
    );
  });

  it('treats a missing answer as an outage, even if the source has no series to count', () => {
    const changes: (OutageChange | undefined)[] = [];
    const sizes: readonly SourceSize[] = [0, 'away', 0, 0, 0];
    play(
      sizes.map((size) => ({ size, afterMs: SETTLE_MS / 2 })),
      ({ change }) => changes.push(change),
    );
    expect(changes).toEqual([undefined, 'began', undefined, undefined, 'back']);
  });

  it('ends the outage when the series have been back for long enough', () => {
    const changes: (OutageChange | undefined)[] = [];
    const sizes: readonly SourceSize[] = [100, 'away', 0, 100, 100, 100];
    play(
      sizes.map((size) => ({ size, afterMs: SETTLE_MS / 2 })),
      ({ change }) => changes.push(change),
    );
    expect(changes).toEqual([undefined, 'began', undefined, undefined, undefined, 'back']);
  });
});
