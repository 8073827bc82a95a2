import { describe, expect, it } from 'vitest';
import { get, World } from '../testing/world.ts';

const MINUTE = 60_000;
const down = { alert: 'Down', expr: 'up == 0' };
const groupOf = (rule: object, over: object = {}): object => ({
  name: 'g',
  interval: '1m',
  rules: [rule],
  ...over,
});

describe('a flapping alert', () => {
  it('keeps firing for the configured time, with a score in API and metrics, even after a reload', async () => {
    const damped = { ...down, annotations: { tocsin_hold_down: '10m' } };
    const world = new World([groupOf(damped)]);
    const scheduler = await world.start();
    const toggle = async (times: number): Promise<void> => {
      for (let time = 0; time < times; time++) {
        world.sources.set('up == 0', { labels: { instance: 'a' } });
        await world.time.pass(MINUTE);
        world.sources.set('up == 0');
        await world.time.pass(MINUTE);
      }
    };
    await toggle(3);
    const score = (): number =>
      scheduler.meter.value('tocsin_scheduler_rule_flap_score', {
        rule_group: 'rules.yml;g',
        alertname: 'Down',
      });
    expect(score()).toBe(6);
    expect((await get(scheduler, '/api/v1/alerts')).text).toContain('"flapScore":6');
    world.setGroups(groupOf(damped, { limit: 5 }));
    await scheduler.reload();
    await toggle(3);
    expect(score()).toBe(12);
    expect(world.decisions('rule-state-changed').map(({ to }) => to)).toEqual([
      'firing',
      'inactive',
      'firing',
    ]);
  });

  it('cannot have an invalid hold-down duration', async () => {
    const world = new World([groupOf({ ...down, annotations: { tocsin_hold_down: 'long' } })]);
    await expect((await world.start()).reload()).rejects.toThrow(/annotations\.tocsin_hold_down: .*"long"/);
  });
});
