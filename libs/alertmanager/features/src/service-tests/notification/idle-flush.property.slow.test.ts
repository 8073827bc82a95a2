import { alertmanagerMetrics, stateMetrics } from '@tocsin/alertmanager-core';
import { noLeases } from '@tocsin/cluster-core';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { configurationOf } from '../../testing/configuration.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { MINUTE, SECOND, TestAlertmanager } from '../../testing/test-alertmanager.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const WALL_START = Date.parse('2026-11-22T12:00:00Z');

const anySetup = fc.record({
  sendResolved: fc.boolean(),
  isMuted: fc.boolean(),
  notifyAfterMute: fc.constantFrom(false, false, true),
  team: fc.constantFrom({}, {}, { fallback: 'lead' }, { fallback: 'lead', escalate_after: '4m' }),
});
const ACTIONS = ['fire', 'fire', 'inhibit', 'silence', 'acknowledge', 'refuse', 'accept'] as const;
const anyStep = fc.record({
  what: fc.constantFrom(...ACTIONS, 'crash', 'restart'),
  instance: fc.constantFrom('a', 'b'),
  lastsMs: fc.integer({ min: 0, max: 40 }).map((halves) => halves * 30 * SECOND),
  thenMs: fc.integer({ min: 1, max: 40 }).map((tens) => tens * 10 * SECOND),
});
type Setup = typeof anySetup extends fc.Arbitrary<infer T> ? T : never;
type Step = typeof anyStep extends fc.Arbitrary<infer T> ? T : never;
const FIRST_STEP: Step = { what: 'fire', instance: 'a', lastsMs: 20 * MINUTE, thenMs: MINUTE };

function configurationFor({ isMuted, notifyAfterMute, sendResolved, team }: Setup): object {
  const hook = (name: string): object => ({ url: `http://sink.test/${name}`, send_resolved: sendResolved });
  return configurationOf({
    route: { repeat_interval: '7m' },
    routes: [{ notify_after_mute: notifyAfterMute, mute_time_intervals: isMuted ? ['break'] : [] }],
    more: {
      receivers: [
        { name: 'team', webhook_configs: [hook('one'), hook('two')], ...team },
        { name: 'lead', webhook_configs: [hook('lead')] },
      ],
      time_intervals: [
        { name: 'break', time_intervals: [{ times: [{ start_time: '12:05', end_time: '12:08' }] }] },
      ],
      inhibit_rules: [{ source_matchers: ['alertname="Down"'], target_matchers: ['alertname="Slow"'] }],
    },
  });
}

async function take(alertmanager: TestAlertmanager, { instance, lastsMs, what }: Step): Promise<unknown> {
  const times = { startsAt: alertmanager.time(), endsAt: alertmanager.time(lastsMs) };
  const author = { createdBy: 'ann', comment: 'on it' };
  switch (what) {
    case 'fire':
      return alertmanager.post({ labels: { alertname: 'Slow', instance }, ...times });
    case 'inhibit':
      return alertmanager.post({ labels: { alertname: 'Down' }, ...times });
    case 'silence': {
      const matchers = [{ name: 'instance', value: instance, isRegex: false }];
      return alertmanager.request('POST', '/api/v2/silences', { matchers, ...times, ...author });
    }
    case 'acknowledge':
      return alertmanager.request('POST', '/api/v2/tocsin/acks', { filter: ['alertname=Slow'], ...author });
    case 'refuse':
      return (alertmanager.only.answer = ({ receiver }) =>
        receiver?.index === 1 ? { status: 'failed', reason: 'clientError', error: 'refused' } : {});
    case 'accept':
      return (alertmanager.only.answer = () => ({}));
    case 'crash':
    case 'restart':
      return alertmanager[what](10 * SECOND);
  }
}

/** A failure of a peer that lies long ago changes nothing in a full flush, but no flush is skipped after it. */
async function run(setup: Setup, steps: readonly Step[], maySkip: boolean, settings = {}) {
  let fullFlushes = 0;
  const cluster = (): FakeCluster => {
    const first = new FakeCluster({ position: 1 });
    first.change({ position: 0, members: first.view().members.toReversed() });
    first.leases = {
      ...noLeases,
      failureOf: () => (maySkip ? undefined : { at: -Infinity, pauseUntil: -Infinity }),
      release: () => void fullFlushes++,
    };
    return first;
  };
  const configuration = configurationFor(setup);
  const alertmanager = new TestAlertmanager({
    turn,
    cluster,
    configuration,
    settings,
    wallStart: WALL_START,
  });
  await alertmanager.start();
  const states: unknown[] = [];
  for (const step of steps) {
    await take(alertmanager, step);
    await alertmanager.run(step.thenMs);
    states.push((await alertmanager.request('GET', '/api/v2/alerts/groups')).body);
  }
  await alertmanager.run(10 * MINUTE);
  const { events, meter, only } = alertmanager;
  const seen = {
    states,
    requests: only.requests,
    // Groups that flush at the same moment may take turns differently.
    decisions: events.map(({ at, decision }) => JSON.stringify([at, sorted(decision)])).toSorted(),
    queries: meter.value(stateMetrics.nflogQueries),
    silenced: meter.value(alertmanagerMetrics.suppressed, { reason: 'silence' }),
  };
  return { seen, fullFlushes };
}

const sorted = (decision: object): unknown =>
  Object.entries(decision).toSorted(([a], [b]) => a.localeCompare(b));

describe('a flush with nothing new', () => {
  it('has the same notifications, events and metrics whether it is skipped or not', async () => {
    let skipped = 0;
    const property = fc.asyncProperty(anySetup, fc.array(anyStep, { maxLength: 8 }), async (setup, steps) => {
      const all = [FIRST_STEP, ...steps];
      const [full, skipping] = [await run(setup, all, false), await run(setup, all, true)];
      expect(skipping.seen).toEqual(full.seen);
      skipped += full.fullFlushes - skipping.fullFlushes;
    });
    await fc.assert(property, { numRuns: 40 });
    expect(skipped).toBeGreaterThan(100);
  });

  it('leaves out only events that say nothing new in a tenant with many groups', async () => {
    let leftOut = 0;
    const isRoutine = (event: string): boolean => /"flush-due"|"deduplicated"/.test(event);
    const distinct = (events: readonly string[]): Set<string> =>
      new Set(events.map((event) => event.replaceAll(/^\[\d+|"flush",\d+|"ageMs":\d+/g, '')));
    // A crash causes one more flush, which survival.slow.test.ts covers.
    const anySteps = fc.array(
      anyStep.filter(({ what }) => what !== 'crash'),
      { maxLength: 8 },
    );
    const property = fc.asyncProperty(anySetup, anySteps, async (setup, steps) => {
      const all = [FIRST_STEP, ...steps];
      const { seen: full } = await run(setup, all, false);
      const { seen } = await run(setup, all, true, { recordedGroupsMax: 0 });
      const kept = full.decisions.filter((event) => !isRoutine(event) || seen.decisions.includes(event));
      expect(seen).toEqual({ ...full, decisions: kept });
      expect(distinct(kept)).toEqual(distinct(full.decisions));
      leftOut += full.decisions.length - kept.length;
    });
    await fc.assert(property, { numRuns: 20 });
    expect(leftOut).toBeGreaterThan(100);
  });
});
