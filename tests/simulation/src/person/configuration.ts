/** The configuration and the rules of the installation in which a story is played. */
import { seconds } from '../timings.ts';
import {
  CAUSE,
  CRITICAL,
  HEARTBEAT,
  HEARTBEAT_TIMERS,
  type Mute,
  type Trouble,
  type Timers,
} from './story.ts';

const listed = (status: string): string =>
  `'{{ range .Alerts.${status} }}{{ .Labels.alertname }}/{{ .Labels.instance }} {{ end }}'`;

/** A webhook gets no digests, so a chat with `storm_digest` is Slack. */
const chat = (to: string, stormPerMinute: number | undefined): string =>
  stormPerMinute === undefined
    ? `webhook_configs: [{url: 'http://inbox/${to}'}]`
    : `storm_digest: {messages_per_minute: ${stormPerMinute}, critical_matchers: ['instance="${CRITICAL}"']}
    slack_configs:
      - api_url: 'http://inbox/${to}'
        channel: '{{ .CommonLabels.team }}'
        send_resolved: true
        title: '{{ .ExternalURL }}'
        text: ${listed('Firing')}
        footer: ${listed('Resolved')}`;

/** Everybody has a chat and a pager. */
const integrations = (to: string, stormPerMinute?: number): string => `
    ${chat(to, stormPerMinute)}
    pagerduty_configs:
      - url: 'http://inbox/${to}'
        routing_key: key
        details: {group: '{{ .GroupLabels.alertname }}', firing: ${listed('Firing')}, resolved: ${listed('Resolved')}}`;

/** `timings` must begin and end at whole minutes of one day. `wallStart` is the time at which the run starts. */
export function configurationOf(timers: Timers, timings: readonly Mute[], wallStart: number): string {
  const timeOfDay = (at: number): string => new Date(wallStart + at).toISOString().slice(11, 16);
  const routes = timings.map(
    ({ of }) => `\n    - {matchers: ['alertname="${of}"'], mute_time_intervals: [${of}]}`,
  );
  const intervals = timings.map(
    ({ of, from, until }) =>
      `{name: ${of}, time_intervals: [{times: [{start_time: '${timeOfDay(from)}', end_time: '${timeOfDay(until)}'}]}]}`,
  );
  const { escalateAfterMs, resolveDelayMs } = timers;
  const damping = resolveDelayMs === undefined ? '' : `\n  resolve_delay: ${seconds(resolveDelayMs)}`;
  const escalation =
    escalateAfterMs === undefined
      ? ''
      : `\n    fallback: lead\n    escalate_after: ${seconds(escalateAfterMs)}`;
  return `
route:
  receiver: team
  group_by: [alertname]
  group_wait: ${seconds(timers.groupWaitMs)}
  group_interval: ${seconds(timers.groupIntervalMs)}
  repeat_interval: ${seconds(timers.repeatIntervalMs)}
  notify_after_mute: ${timers.notifiesAfterMute === true}${damping}
  routes:
    - {matchers: ['alertname="${HEARTBEAT}"'], receiver: heartbeat, group_interval: ${seconds(HEARTBEAT_TIMERS.groupIntervalMs)}, repeat_interval: ${seconds(HEARTBEAT_TIMERS.repeatIntervalMs)}}${routes.join('')}
time_intervals: [${intervals.join(', ')}]
inhibit_rules:
  - source_matchers: ['alertname="${CAUSE}"']
    target_matchers: ['alertname!="${CAUSE}"']
    equal: [instance]
receivers:
  - name: team${escalation}${integrations('team', timers.stormPerMinute)}
  - name: lead${integrations('lead')}
  - name: heartbeat
    webhook_configs: [{url: 'http://inbox/heartbeat', send_resolved: false}]
`;
}

export function rulesOf(troubles: readonly Trouble[]): string {
  const groups = new Set(troubles.filter(({ sender }) => sender === 'rule').map(({ group }) => group));
  const rules = [...groups].map((group) => `      - {alert: ${group}, expr: 'problem{group="${group}"}'}\n`);
  return `groups:
  - name: problems
    rules:
      - {alert: ${HEARTBEAT}, expr: vector(1)}
${rules.join('')}`;
}
