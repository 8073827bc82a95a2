/** Plays a few seeds of each scenario. `npm run sim` can play more. */
import { describe, expect, it } from 'vitest';
import { run } from '../run.ts';
import { scenarios } from './scenarios.ts';

const SEEDS = 2;
const quick = scenarios.filter((scenario) => !scenario.isOnlyNightly && 'plan' in scenario);

describe.each(quick.map((scenario) => [scenario.name, scenario] as const))('%s', (_, scenario) => {
  it(`keeps every promise although ${scenario.about}`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { violations, replay, notifications } = await run(scenario, seed);
      expect(violations, replay).toEqual([]);
      expect(notifications, replay).toBeGreaterThan(0);
    }
  }, 60_000);
});

// These worlds are long, so only seeds are played that have found a bug, or one that was planted.
it.each([
  ['person', 14, 'an alert that had ended during a silence was not notified when it fired again'],
  [
    'person',
    4,
    'an incident was closed while a silenced alert fired, and notify_after_mute ignored silences',
  ],
  ['person', 5, 'an acknowledged alert escalated after a gap between two flushes'],
  ['person-source', 8, 'an outage was resolved after 15 minutes, and the heartbeat went on until then'],
  ['person-source', 2, 'nobody was notified of a data source that had never answered'],
  ['person-clock', 2, 'a replica whose clock was ahead resolved firing alerts and escalated too early'],
  ['person-jump', 65, 'the end of an escalated episode said that nobody had acknowledged'],
  ['person-damping', 2, 'a message about another alert ended the delay of an end'],
  ['person-storm', 1, 'an alert that fired again while its end waited for a digest escalated too early'],
  ['remedies-restart', 11, 'a single replica that was killed lost the alerts of a waiting digest'],
  [
    'remedies-restart',
    12,
    'the flush after an interrupted digest shifted the timer and delayed a critical page',
  ],
  ['person-resend', 1, 'a dead letter that two people resent arrived twice'],
  ['person-resend', 3, 'a resend opened an incident for an alert that was over'],
] as const)(
  '%s seed %i misleads nobody: %s',
  async (name, seed, _why) => {
    const scenario = scenarios.find((each) => each.name === name);
    if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
    const { violations, replay, notifications } = await run(scenario, seed);
    expect(violations, replay).toEqual([]);
    expect(notifications, replay).toBeGreaterThan(0);
  },
  60_000,
);
