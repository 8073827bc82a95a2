/** Configurations and rules in the style of those that people publish. */
import type { Material } from './incidents.ts';

const webhooks = (...names: readonly string[]): string =>
  names.map((name) => `  - {name: ${name}, webhook_configs: [{url: 'http://sink.test/${name}'}]}`).join('\n');

export const BY_NAMESPACE = `
route:
  receiver: chat
  group_by: [namespace]
  repeat_interval: 12h
  routes:
    - {matchers: ['alertname=~"Watchdog|InfoInhibitor"'], receiver: 'null'}
    - {matchers: [severity=critical], receiver: pager}
inhibit_rules:
  - {source_matchers: [severity=critical], target_matchers: ['severity=~"warning|info"'], equal: [namespace, alertname]}
  - {source_matchers: [alertname=InfoInhibitor], target_matchers: [severity=info], equal: [namespace]}
receivers:
  - name: 'null'
${webhooks('chat', 'pager')}
`;

export const BY_NAME = `
route: {receiver: pager, group_by: [alertname], group_wait: 10s, group_interval: 1m}
receivers:
${webhooks('pager')}
`;

export const CRITICAL_HIDES_WARNING = `${BY_NAME}
inhibit_rules:
  - {source_matchers: [severity=critical], target_matchers: [severity=warning], equal: [instance]}
`;

const TEAMS = `
route:
  receiver: chat
  group_wait: 10s
  group_interval: 2m
  routes:
    - {matchers: [severity=critical], receiver: pager, group_by: [alertname, instance], continue: true}
    - {matchers: [team=db], receiver: chat, group_by: [job], continue: true}
    - {matchers: [team=web], receiver: chat, mute_time_intervals: [always]}
    - {receiver: chat, group_by: [alertname]}
time_intervals:
  - {name: always, time_intervals: [{weekdays: ['sunday:saturday']}]}
inhibit_rules:
  - {source_matchers: [alertname=NodeDown], target_matchers: ['alertname!=NodeDown'], equal: [namespace]}
receivers:
  - {name: chat, webhook_configs: [{url: 'http://sink.test/a'}, {url: 'http://sink.test/b'}]}
${webhooks('pager')}
`;

const RULES = `
groups:
  - name: node
    rules:
      - {alert: DiskFull, labels: {severity: warning}, annotations: {summary: 'Disk of {{ $labels.instance }} is full'}}
      - {alert: NodeDown, labels: {severity: critical}, annotations: {summary: '{{ $labels.instance }} is down'}}
      - {alert: CpuThrottled, labels: {severity: info}, annotations: {description: 'Throttled by {{ $value }}%'}}
      - {alert: HighLatency, labels: {severity: page, team: web}}
      - {alert: BackupMissing}
`;

export const samples: Material = {
  configurations: { BY_NAMESPACE, BY_NAME, CRITICAL_HIDES_WARNING, TEAMS },
  ruleFile: () => RULES,
};
