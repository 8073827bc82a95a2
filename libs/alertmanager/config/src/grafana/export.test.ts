import { readYaml } from '@tocsin/runtime';
import { formatYaml } from '@tocsin/settings';
import { expect, it } from 'vitest';
import type { Configuration } from '../configuration.ts';
import { loadConfiguration } from '../load.ts';
import { exportProvisioning } from './export.ts';
import { composeConfiguration } from './provisioning.ts';

const text = `route:
  receiver: hook
  group_by: [alertname]
  routes:
  - matchers: [__grafana_managed_route__="quiet"]
    group_wait: 30s
    group_interval: 5m
    repeat_interval: 4h
  - matchers: [team=~"web|api", severity="low"]
    mute_time_intervals: [nights]
    repeat_interval: 2h
    routes: [{match: {a: b}, continue: true}]
receivers:
- name: hook
  webhook_configs: [{url: 'http://hook', send_resolved: false, max_alerts: 3, http_config: {basic_auth: {username: me, password: x}}}]
time_intervals:
- name: nights
  time_intervals: [{times: [{start_time: '00:00', end_time: '06:00'}], days_of_month: ['-3:-1']}]
`;
const load = (document: ReturnType<typeof readYaml>): Configuration =>
  loadConfiguration(document, '', { mode: 'fallback' });
const exported = (
  section: Parameters<typeof exportProvisioning>[0],
  configuration: Configuration,
): ReturnType<typeof exportProvisioning> =>
  exportProvisioning(section, readYaml(configuration.rendered), [{ name: 'a.tmpl', text: 'x' }], 1);

it('exports provisioning files that route alerts in the same way when they are read again', () => {
  const before = load(readYaml(text));
  const files = (['contact-points', 'policies', 'mute-timings', 'templates'] as const).map((section) => {
    // A contact point can only be used after its secrets have been filled in again.
    const written = formatYaml(exported(section, before)).replaceAll('"[REDACTED]"', 'http://hook');
    return { file: `${section}.yml`, text: written, document: readYaml(written) };
  });
  const variables = { env: () => undefined, file: () => '' };
  const composed = composeConfiguration(files, { orgId: 1, base: undefined, variables });
  const after = load(composed.document);
  expect(composed.warnings).toEqual([]);
  expect(after.route.routes.map(withoutIds)).toEqual(before.route.routes.map(withoutIds));
  expect(after.timeIntervals.map(({ name }) => name)).toEqual(['nights']);
  expect(exported('policies', after)).toEqual(exported('policies', before));
  expect(exported('policies', after)).toMatchObject({ policies: [{ receiver: 'hook' }, { name: 'quiet' }] });
});

const withoutIds = (route: Configuration['route']): unknown => {
  const { id: _id, key, matchers, routes, timingSetBy: _timing, ...others } = route;
  return { ...others, key, matchers: matchers.map(String), routes: routes.map(withoutIds) };
};

it('masks secrets in the same way as Grafana', () => {
  expect(exported('contact-points', load(readYaml(text)))).toMatchObject({
    apiVersion: 1,
    contactPoints: [
      {
        orgId: 1,
        name: 'hook',
        receivers: [
          {
            type: 'webhook',
            version: 'v0mimir1',
            disableResolveMessage: true,
            settings: {
              url: '[REDACTED]',
              max_alerts: 3,
              http_config: { basic_auth: { username: 'me', password: '[REDACTED]' } },
            },
          },
        ],
      },
    ],
  });
});
