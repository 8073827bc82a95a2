/** Feeds random events to notifications and checks what people who wait for them rely on. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { startNotification, step, type Effect, type EventOf, type Notification } from './notification.ts';

type State = keyof EventOf;

const refused = fc.record({ type: fc.constant('refused' as const), isDue: fc.boolean() });
const typed = <Type extends string>(...types: readonly Type[]): fc.Arbitrary<{ readonly type: Type }> =>
  fc.record({ type: fc.constantFrom(...types) });

const events: { readonly [Each in State]: fc.Arbitrary<EventOf[Each]> } = {
  'awaiting-turn': fc.record({ isDue: fc.boolean(), isAnyoneAbsent: fc.boolean() }),
  'asking-receivers': fc.record({ wasDelivered: fc.boolean() }),
  'awaiting-destination': fc.oneof(typed('admitted', 'digest-began'), refused),
  'in-digest': fc.oneof(
    typed('left-out'),
    fc.record({ type: fc.constant('covered' as const), at: fc.constant(5) }),
  ),
  claiming: fc.oneof(
    typed('stalled'),
    typed('lost'),
    fc.record({
      type: fc.constant('decide' as const),
      finding: fc.constantFrom('send' as const, 'log-end' as const, 'nothing' as const),
      fault: fc.constantFrom(undefined, undefined, 'retry' as const, 'failed' as const),
    }),
  ),
  sending: typed('delivered', 'failed', 'retry', 'outdated'),
  'backing-off': fc.oneof(typed('over'), refused),
};

interface Passed {
  readonly state: State;
  readonly event: object;
  readonly effects: readonly Effect[];
  readonly after: Notification;
}

/** A random history of at most 40 events, always of which is possible in the current state. */
const history: fc.Arbitrary<readonly Passed[]> = fc.gen().map((generate) => {
  const steps: Passed[] = [];
  let notification = startNotification(0);
  for (let now = 1; now <= 40 && notification.state !== 'done'; now++) {
    const { state } = notification;
    const event = generate((): fc.Arbitrary<EventOf[State]> => events[state]);
    const { notification: after, effects } = step(notification, state, event, now);
    steps.push({ state, event, effects, after });
    notification = after;
  }
  return steps;
});

const always = (check: (steps: readonly Passed[]) => void): void => fc.assert(fc.property(history, check));
const typeOf = ({ event }: Passed): unknown => ('type' in event ? event.type : undefined);

describe('a notification', () => {
  it('is sent only after a decision, and never while a request is open', () => {
    always((steps) => {
      for (const { state, event, effects, after } of steps) {
        expect(effects.includes('send')).toBe(after.state === 'sending');
        if (effects.includes('send')) expect([state, event]).toMatchObject(['claiming', { type: 'decide' }]);
      }
    });
  });

  it('lets other replicas send before it is retried', () => {
    always((steps) => {
      for (const { state, effects, after } of steps)
        if (after.state === 'backing-off' || (state === 'sending' && after.state !== 'done'))
          expect(effects).toEqual(['release-lease']);
    });
  });

  it('is retried by the next flush unless people know everything', () => {
    always((steps) => {
      const last = steps.at(-1);
      if (last?.after.state !== 'done') return;
      expect(last.after.coveredUntil === undefined).toBe(last.effects.includes('give-up'));
      if (typeOf(last) === 'delivered') expect(last.effects).toEqual(['log-delivery']);
    });
  });

  it('waits longer before always attempt, up to a minute', () => {
    always((steps) => {
      const pauses = steps
        .filter(({ after }) => after.state === 'backing-off')
        .map(({ after }) => after.backOffMs);
      expect(pauses).toEqual(pauses.map((_, index) => Math.min(60_000, 500 * 1.5 ** index)));
    });
  });

  it('counts the requests that were sent', () => {
    always((steps) => {
      const sent = steps.filter(({ effects }) => effects.includes('send')).length;
      const outdated = steps.filter((one) => typeOf(one) === 'outdated').length;
      const unreadable = steps.filter(
        ({ state, effects, after }) =>
          state === 'claiming' && (effects.includes('give-up') || after.state === 'backing-off'),
      ).length;
      expect(steps.at(-1)?.after.attempts).toBe(sent - outdated + unreadable);
    });
  });
});

it('rejects an event that is impossible in the current state', () => {
  expect(() => step(startNotification(0), 'sending', { type: 'delivered' }, 1)).toThrow('awaiting-turn');
});
