/** Seeds that found bugs, each with a description of the bug. A seed is added together with the fix. */
import { expect, it } from 'vitest';
import { run } from '../run.ts';
import { partitioned, scenarios } from './scenarios.ts';

it.each([
  [
    'codecs',
    3,
    'an empty group survived on replicas that were still waiting, so their flushes were no longer synchronous',
  ],
  [
    'crash',
    107,
    'alerts that were silenced while a replica waited for its turn were logged as resolved, and notified again later',
  ],
  ['loss', 112, 'the same, with packets lost'],
  ['embedded', 20, 'an alert that fired again was notified at once by a replica whose flush was older'],
  ['pause', 230, 'a resolved alert that was sent again during the flush kept its group alive'],
  ['receivers-crash', 256, 'an alert that joined the group while a replica waited was reported as resolved'],
  ['skew', 213, 'a replica whose clock was slightly slow ignored the end of an alert'],
  [
    'alone',
    220,
    'after a restart a group was notified twice, for an overdue flush and for one from before the replica was ready',
  ],
  ['bus', 1, 'a replica that came back notified the old end of an alert that had fired again meanwhile'],
  ['away', 36, 'a destination that came back got an outdated resolve, and the truth 10 ms later'],
  ['digests', 2, 'a replica that had waited for the destination took over at once from one that was sending'],
  ['reload', 11, 'a replica took over from one that hung, and the next one did not wait for it'],
  [
    'reload',
    109,
    'after a new route was added before that of a group, its next flush overtook the running one',
  ],
  [
    'reload',
    9100000,
    'a flush that had been hanging since before the reload gave up the turn of a new group with the same key',
  ],
  ['failing', 5, 'two replicas that had waited for one that hung took over from it at the same moment'],
  [
    'slow',
    400000,
    'an alert that had joined a group was notified at once if all alerts that were due had been silenced',
  ],
  [
    'slow',
    400007,
    'an alert whose silence ended during the wait was notified before its flush, and by two replicas',
  ],
  [
    'interrupted',
    500005,
    'an alert that was received once before a kill was reported as resolved afterwards',
  ],
  [
    'schedulers',
    98,
    'a scheduler that restarted after an outage of the data source resolved alerts that the other one kept firing',
  ],
  [
    'schedulers',
    1100013,
    'alerts of a data source without countable series were resolved while it did not answer',
  ],
  [
    'load-balancer-crash',
    20811000004,
    'a replica that started empty did not take over an alert whose end had not been notified',
  ],
  [
    'starved',
    308,
    'the first replica did not learn that another one had sent, because its worker had paused',
  ],
  ['starved', 309, 'the first replica sent right after a pause, while another one was taking over'],
  [
    'starved',
    20811000008,
    'a replica paused between its decision and the request, which left after another one had sent',
  ],
  [
    'starved',
    20813000010,
    'a replica took over from one that hung, which claimed its next attempt at that moment',
  ],
  [
    'busy',
    20813000151,
    'the first replica lost a claim, and then sent without one while a third replica was sending',
  ],
  ['starved', 20813010016, 'a peer that hung used up the time for leases, so two others sent at once'],
  ['digests', 20813000029, 'the leases of a killed replica outlasted its restart, and delayed notifications'],
  ['cell-files', 5106, 'garbage was collected just after a move, and took ends that were not yet notified'],
] as const)('%s seed %i keeps every promise: %s', async (name, seed, _why) => {
  const scenario = scenarios.find((each) => each.name === name);
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  const { violations, replay } = await run(scenario, seed);
  expect(violations, replay).toEqual([]);
});

it('disconnected alertmanagers send no duplicates if they share their receivers', async () => {
  const { violations, excused, replay } = await run(partitioned, 4);
  expect([...violations, ...excused], replay).toEqual([]);
});
