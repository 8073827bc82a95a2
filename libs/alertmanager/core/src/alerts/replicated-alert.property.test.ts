/**
 * Checks that all replicas hold the same alerts in the end, whatever reaches them in whatever order.
 *
 * Senders push to random replicas, which compare records and exchange copies. Some copies are lost, delayed or
 * duplicated. Afterwards the replicas compare until none lacks anything.
 */
import { LabelSet, addMs, instantOf, msOf, type Alert } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { intakeAlert, mergeAlert } from './alert-set.ts';
import {
  digestOf,
  isEndedBySender,
  joinCopies,
  missingFrom,
  recordOf,
  type ReplicatedAlert,
} from './replicated-alert.ts';

const START = 1_795_300_000_000;
const REPLICAS = 3;
const labels = LabelSet.fromObject({ alertname: 'DiskFull' });

interface Push {
  readonly kind: 'push';
  readonly at: number;
  readonly state: 'fires' | 'resolved' | 'without-end';
  readonly summary: string;
}
/** A copy that is sent from one replica to another and arrives some steps later. */
interface Pass {
  readonly kind: 'pass';
  readonly from: number;
  readonly to: number;
  readonly afterSteps: number;
  readonly times: number;
}

const replica = fc.nat(REPLICAS - 1);
const step: fc.Arbitrary<Push | Pass> = fc.oneof(
  fc.record({
    kind: fc.constant('push' as const),
    at: replica,
    state: fc.constantFrom('fires' as const, 'resolved' as const, 'without-end' as const),
    summary: fc.constantFrom('from one', 'from the other'),
  }),
  fc.record({
    kind: fc.constant('pass' as const),
    from: replica,
    to: replica,
    afterSteps: fc.nat(5),
    times: fc.nat(2),
  }),
);

function pushed(own: ReplicatedAlert | undefined, { state, summary }: Push, now: number): ReplicatedAlert {
  const ends = {
    fires: { endsAt: instantOf(now + 240_000) },
    resolved: { endsAt: instantOf(now) },
    'without-end': {},
  };
  const incoming = intakeAlert(
    {
      labels,
      annotations: LabelSet.fromObject({ summary }),
      startsAt: instantOf(START - 60_000),
      generatorUrl: '',
      traceparent: '',
      ...ends[state],
    },
    { now, resolveTimeoutMs: 300_000, mode: 'fallback' },
  );
  const alert = own === undefined ? incoming : mergeAlert(own.alert, incoming, now);
  return { alert, changedAt: Math.max(now, (own?.changedAt ?? 0) + 1) };
}

const joined = (own: ReplicatedAlert | undefined, copy: ReplicatedAlert): ReplicatedAlert =>
  own === undefined ? copy : joinCopies(own, copy);

describe('copies of one alert', () => {
  it('become equal, in whatever order pushes and copies arrive', () => {
    fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 40 }), (steps) => {
        const kept: (ReplicatedAlert | undefined)[] = Array.from({ length: REPLICAS }, () => undefined);
        const underWay: {
          readonly to: number;
          readonly copy: ReplicatedAlert;
          readonly arrivesAt: number;
        }[] = [];
        steps.forEach((each, index) => {
          const now = START + index * 1_000;
          if (each.kind === 'push') kept[each.at] = pushed(kept[each.at], each, now);
          else {
            const copy = kept[each.from];
            for (let time = 0; copy !== undefined && time < each.times; time++)
              underWay.push({ to: each.to, copy, arrivesAt: index + each.afterSteps + time });
          }
          for (const { to, copy, arrivesAt } of underWay)
            if (arrivesAt === index) kept[to] = joined(kept[to], copy);
        });
        const now = START + steps.length * 1_000 + 5_000;
        let exchanged = 0;
        for (let isDone = false; !isDone;) {
          isDone = true;
          for (let to = 0; to < REPLICAS; to++) {
            for (const theirs of kept) {
              const own = kept[to];
              if (theirs === undefined) continue;
              const need = missingFrom(own?.alert, recordOf(theirs.alert, now), now);
              const next =
                need === 'end' && own !== undefined
                  ? { ...own, alert: { ...own.alert, endsAt: theirs.alert.endsAt } }
                  : need === 'copy'
                    ? joined(own, theirs)
                    : own;
              if (next === own) continue;
              kept[to] = next;
              isDone = false;
              expect(++exchanged).toBeLessThan(20);
            }
          }
        }
        const seen = kept.map((each) => each && shown(each.alert, now)).filter((each) => each !== 'over');
        expect(new Set(seen.map((each) => each ?? 'over')).size).toBeLessThanOrEqual(1);
      }),
      { numRuns: 2_000 },
    );
  });

  const firing = (endsInMs: number, changedAt: number): ReplicatedAlert => ({
    alert: {
      ...pushed(undefined, { kind: 'push', at: 0, state: 'fires', summary: '' }, START).alert,
      endsAt: instantOf(START + endsInMs),
    },
    changedAt,
  });
  const ended = (changedAt: number): ReplicatedAlert =>
    pushed(firing(240_000, 0), { kind: 'push', at: 0, state: 'resolved', summary: '' }, changedAt);

  it('end when a sender says so after the last change, whichever replica learns of it first', () => {
    for (const [one, other] of [
      [firing(240_000, START), ended(START + 1)],
      [ended(START + 1), firing(240_000, START)],
    ] as const)
      expect(isEndedBySender(joinCopies(one, other).alert)).toBe(true);
  });

  it('keep firing as long as one of them does when no sender has ended the alert', () => {
    const now = START + 100_000;
    const [timedOut, alive] = [firing(90_000, START + 5), firing(200_000, START)];
    expect(missingFrom(timedOut.alert, recordOf(alive.alert, now), now)).toBe('end');
    expect(missingFrom(alive.alert, recordOf(timedOut.alert, now), now)).toBeUndefined();
    expect(msOf(joinCopies(timedOut, alive).alert.endsAt)).toBe(START + 200_000);
  });

  it('are not exchanged only because the two servers of a pair send them in another order', () => {
    const now = START + 1_000;
    const [one, other] = ['from one', 'from the other'].map((summary, index) => {
      const sent = pushed(undefined, { kind: 'push', at: 0, state: 'fires', summary }, START + index).alert;
      return { ...sent, startsAt: addMs(sent.startsAt, index) };
    }) as [Alert, Alert];
    expect(digestOf(one)).not.toBe(digestOf(other));
    expect(missingFrom(one, recordOf(other, now), now)).toBeUndefined();
    expect(missingFrom(other, recordOf(one, now), now)).toBeUndefined();
  });
});

/** The part of an alert that notifications depend on. */
function shown(alert: Alert, now: number): string {
  if (isEndedBySender(alert) || msOf(alert.endsAt) <= now) return 'over';
  return `fires: ${digestOf(alert)}`;
}
