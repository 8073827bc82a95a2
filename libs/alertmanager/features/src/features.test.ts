import { setImmediate as turn } from 'node:timers/promises';
import { alertmanagerMetrics, type Hooks } from '@tocsin/alertmanager-core';
import { instantOf, LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import type { Feature } from './feature.ts';
import { operations } from './http/openapi/operations.ts';
import { OnCall, onCallConfiguration } from './testing/on-call.ts';

const ESCALATING = { team: { fallback: 'lead', escalate_after: '10m' } };

describe('the core without any feature', () => {
  it('notifies once, also across a restart, and then sends the end', async () => {
    const onCall = await OnCall.started({ turn, configuration: onCallConfiguration(), features: () => [] });
    const put = (lastsMs: number): unknown =>
      onCall.service.tenantOf('').alerts.put([
        {
          labels: LabelSet.of([['alertname', 'Down']]),
          annotations: [],
          startsAt: undefined,
          endsAt: instantOf(onCall.world.clock.wall() + lastsMs),
          generatorUrl: '',
          traceparent: '',
        },
      ]);
    expect(put(3_600_000)).toEqual([]);
    await onCall.runToMinute(2);
    await onCall.restart(1_000);
    await onCall.runToMinute(7);
    put(0);
    await onCall.runToMinute(12);
    expect(onCall.messages).toEqual(['0:10 team: first notification', '10:10 team: all alerts resolved']);
  });
});

describe('a build that lacks a feature', () => {
  it('keeps the silences of API v2 without managed silences', async () => {
    const onCall = await OnCall.started({
      turn,
      configuration: onCallConfiguration(),
      features: (all) => all.filter(({ name }) => name !== 'managed-silences'),
    });
    await onCall.silence(30);
    await onCall.fire('a');
    await onCall.runToMinute(2);
    expect(await onCall.json('GET', '/api/v2/silences')).toHaveLength(1);
    expect(onCall.messages).toEqual([]);
  });

  it.each([
    ['escalation', 'escalate_after', onCallConfiguration(ESCALATING)],
    ['flap-damping', 'resolve_delay', onCallConfiguration({}, { routes: [{ resolve_delay: '10m' }] })],
    ['receiver-checks', 'canary', onCallConfiguration({ team: { canary: '6h' } })],
    [
      'receiver-checks',
      'watchdogs',
      { ...onCallConfiguration(), watchdogs: [{ matchers: ['a="b"'], for: '5m' }] },
    ],
  ])('refuses the setting of %s: %s', async (name, setting, configuration) => {
    await OnCall.started({ turn, configuration });
    const features = (all: readonly Feature[]): readonly Feature[] =>
      all.filter((each) => each.name !== name);
    await expect(OnCall.started({ turn, configuration, features })).rejects.toThrow(
      `${setting}: this build lacks the feature`,
    );
  });
});

describe('a feature that throws', () => {
  const fail = (): never => {
    throw new TypeError('broken');
  };
  const reject = (): Promise<never> => Promise.reject(new TypeError('broken'));
  const withHooks = (hooks: Hooks): Omit<Feature, 'name'> => ({ start: () => hooks });

  it.each<[string, Omit<Feature, 'name'>]>([
    ['at the start of a tenant', { start: fail }],
    ['while it restores', withHooks({ restore: reject })],
    ['for each decision', { on: { decision: fail } }],
    ['for each alert', withHooks({ on: { 'alert-received': fail, 'alert-grouped': fail } })],
    ['when it is asked about a repeat', withHooks({ holdsRepeat: fail })],
    ['when it is asked about an episode', withHooks({ hasNewEpisode: fail })],
    ['when it extends the request', withHooks({ extendRequest: fail })],
    ['when a flush begins', withHooks({ onFlush: fail })],
    ['before it has let the flush notify', withHooks({ onFlush: reject })],
    ['after it has let the flush notify', withHooks({ onFlush: (_, notify) => notify().then(fail) })],
    ['after an attempt', withHooks({ on: { attempted: fail } })],
    ['after a flush', withHooks({ on: { notified: fail, flushed: fail } })],
  ])('%s is logged and counted, and changes no notification', async (_when, broken) => {
    const onCall = await OnCall.started({
      turn,
      configuration: onCallConfiguration(ESCALATING),
      features: (all) => [{ name: 'broken', ...broken }, ...all],
    });
    await onCall.fire('a');
    await onCall.runToMinute(12);
    await onCall.resolve('a');
    await onCall.runToMinute(22);
    expect(onCall.messages.toSorted()).toEqual([
      '0:10 team: first notification',
      '10:10 lead: escalation',
      '15:10 lead: all alerts resolved',
      '15:10 team: all alerts resolved',
    ]);
    expect(onCall.meter.value(alertmanagerMetrics.featureErrors, { feature: 'broken' })).toBeGreaterThan(0);
    expect(JSON.stringify(onCall.logger.lines)).toContain('A feature failed');
  });

  it('in its own timers is counted each time', async () => {
    // Without its state, each timer of this feature throws.
    const name = 'managed-silences';
    const onCall = await OnCall.started({
      turn,
      configuration: onCallConfiguration(),
      features: (all) => all.map((each) => (each.name === name ? { ...each, start: () => ({}) } : each)),
    });
    const counted = (): unknown => onCall.meter.value(alertmanagerMetrics.featureErrors, { feature: name });
    expect(counted()).toBe(0);
    await onCall.fire('a');
    await onCall.runToMinute(3);
    expect(onCall.messages).toEqual(['0:10 team: first notification']);
    expect(counted()).toBeGreaterThan(3);
  });
});

it('has a route for each operation of the OpenAPI document', async () => {
  const { service } = await OnCall.started({ turn, configuration: onCallConfiguration() });
  const withoutRoute = Object.entries(operations).flatMap(([path, methods]) =>
    Object.keys(methods)
      .map((method) => ({ method, path: `/api/v2/${path}`, query: [], headers: {}, body: new Uint8Array() }))
      .filter((request) => service.routeOf(request) === undefined),
  );
  expect(withoutRoute).toEqual([]);
});
