import { expect, it } from 'vitest';
import { isHeartbeat } from './alert.ts';
import { LabelSet } from './label-set.ts';
import { createMatcher } from './matcher.ts';

const watchdogs = [{ matchers: [createMatcher('job', '=', 'pulse')] }];

it.each([
  [{ alertname: 'Watchdog' }, true],
  [{ alertname: 'DeadMansSwitch' }, true],
  [{ alertname: 'PrometheusAlertmanagerE2eDeadManSwitch' }, true],
  [{ alertname: "dead man's snitch" }, true],
  [{ alertname: 'eu_dead_mans_switch' }, true],
  [{ alertname: 'Load', heartbeat: 'true' }, true],
  [{ alertname: 'Load', job: 'pulse' }, true],
  [{ alertname: 'WatchdogMissing' }, false],
  [{ alertname: 'KernelWatchdog' }, false],
  [{ alertname: 'DeadMansSwitchFailing' }, false],
  [{ alertname: 'InfoInhibitor', severity: 'none' }, false],
])('decides whether %j is a heartbeat', (labels, expected) => {
  expect(isHeartbeat(LabelSet.fromObject(labels), watchdogs)).toBe(expected);
});
