import { describe, expect, it } from 'vitest';
import { DEFAULT_LIMITS } from './limits.ts';
import { grafanaNotificationOf, grafanaNotificationValue } from './grafana-notification.ts';
import { GRAFANA_TEMPLATE_SET } from './grafana-templates.ts';
import type { NotificationAlert } from './notification-data.ts';

const NOW = Date.parse('2026-11-22T12:00:00Z');
const instant = (text: string): NotificationAlert['startsAt'] => ({
  seconds: Date.parse(text) / 1000,
  nanos: 0,
  offsetMinutes: 0,
});

const alert: NotificationAlert = {
  status: 'firing',
  labels: [
    ['alertname', 'High CPU'],
    ['grafana_folder', 'Infra'],
    ['instance', 'web-1'],
    ['__alert_rule_uid__', 'abc'],
  ],
  annotations: [
    ['summary', 'hot'],
    ['__orgId__', '1'],
    ['__values__', '{"A":1.5,"B":null}'],
    ['__value_string__', '[ var=A ]'],
    ['__dashboardUid__', 'dash1'],
    ['__panelId__', '5'],
  ],
  startsAt: instant('2026-11-22T10:00:00Z'),
  endsAt: instant('0001-01-01T00:00:00Z'),
  generatorURL: 'https://g/alerting/grafana/abc/view',
  fingerprint: 'f',
};

const notificationOf = (
  alerts: readonly NotificationAlert[],
  extras = {},
): ReturnType<typeof grafanaNotificationOf> =>
  grafanaNotificationOf(
    {
      receiver: 'team',
      status: 'firing',
      alerts,
      notificationReason: '',
      groupLabels: [],
      commonLabels: alert.labels,
      commonAnnotations: alert.annotations,
      externalURL: 'https://g/',
    },
    { groupKey: '{}', truncatedAlerts: 0, now: NOW, ...extras },
  );

const render = (text: string, alerts = [alert]): string =>
  GRAFANA_TEMPLATE_SET.compile('', text).execute(grafanaNotificationValue(notificationOf(alerts)), {
    now: NOW,
  });

describe('grafanaNotificationOf', () => {
  it.each([
    ['Grafana itself sends the alert', undefined, '', 'https://sender/sub/d/dash1'],
    ['the scheduler knows Grafana', 'https://stated', 'https://configured', 'https://stated/d/dash1'],
    ['only the alertmanager knows Grafana', '', 'https://configured', 'https://configured/d/dash1'],
    ['nobody knows Grafana', '', '', ''],
  ])('links to the dashboard in Grafana or to none if %s', (_, stated, grafanaURL, expected) => {
    const sent = {
      ...alert,
      generatorURL: 'https://sender/sub/alerting/grafana/abc/view',
      grafanaURL: stated,
    };
    const [shown] = notificationOf([sent], { grafanaURL }).alerts;
    expect([shown?.dashboardURL, shown?.panelURL].map((url) => url?.split('?')[0])).toEqual([
      expected,
      expected,
    ]);
    expect(shown?.silenceURL).toMatch(/^https:\/\/g\/alerting\/silence\/new\?/);
  });

  it('links to a silence in the tenant of the alert', () => {
    expect(notificationOf([alert], { tenant: '2' }).alerts[0]?.silenceURL).toMatch(/&tenant=2$/);
  });

  it('adds links to the rule, its silence, dashboard and panel', () => {
    const [shown] = notificationOf([alert]).alerts;
    expect(shown).toMatchObject({
      generatorURL: 'https://g/alerting/grafana/abc/view?orgId=1',
      silenceURL:
        'https://g/alerting/silence/new?alertmanager=grafana&matcher=__alert_rule_uid__%3Dabc&matcher=instance%3Dweb-1&orgId=1',
      dashboardURL: `https://g/d/dash1?from=${NOW - 3 * 3_600_000}&orgId=1&to=${NOW}`,
      panelURL: `https://g/d/dash1?from=${NOW - 3 * 3_600_000}&orgId=1&to=${NOW}&viewPanel=5`,
      valueString: '[ var=A ]',
      ruleUID: 'abc',
    });
  });

  it('hides internal labels', () => {
    expect(render('{{ .CommonLabels.Names }} {{ .CommonAnnotations.Names }}')).toBe(
      '[alertname grafana_folder instance] [summary]',
    );
  });

  it('creates silence links for alerts of other systems from their labels, alertname first', () => {
    const labels = alert.labels as readonly (readonly [string, string])[];
    const other = { ...alert, annotations: [], labels: [['a', 'b'] as const, ...labels.slice(0, 1)] };
    expect(render('{{ range .Alerts }}{{ .SilenceURL }} {{ .DashboardURL }}{{ end }}', [other])).toBe(
      'https://g/alerting/silence/new?alertmanager=grafana&matcher=alertname%3DHigh+CPU&matcher=a%3Db ',
    );
  });

  it('keeps the original text of an invalid URL', () => {
    expect(
      render('{{ range .Alerts }}{{ .GeneratorURL }}{{ end }}', [{ ...alert, generatorURL: 'x?%zz' }]),
    ).toBe('x?%zz');
  });
});

describe('templates that functions render', () => {
  it('are stopped when they call themselves without end', () => {
    const set = GRAFANA_TEMPLATE_SET.add('', '{{ define "x" }}{{ tmpl.Exec "x" . }}{{ end }}');
    const endless = set.compile('', '{{ template "x" . }}');
    expect(() => endless.execute('', { now: NOW })).toThrow('exceeded maximum template depth (1000)');
  });

  it('use the budget of the template that calls them', () => {
    const text = '{{ range 1000 }}{{ tmpl.Inline "{{ range 1000 }}x{{ end }}" . }}{{ end }}';
    expect(DEFAULT_LIMITS.maxSteps).toBeLessThan(1000 * 1000 * 3);
    expect(() => render(text)).toThrow('template needs more than 2000000 steps');
  });
});
