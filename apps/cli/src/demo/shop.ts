/**
 * The made-up shop of the demo: its metrics, its rules and its routes. `shopProblems` says by hand what these
 * rules and routes should lead to, so that the demo can check Tocsin without asking it.
 */
import type { JsonValue } from '@tocsin/settings';

export type Labels = Readonly<Record<string, string>>;

export const DATABASE = 'orders-db';
export const CHAT = 'search-chat';
const PAGER = 'oncall-pager';
const PLATFORM_CHAT = 'platform-chat';
const INSTANCES = 12;

const service = (name: string, team: string): Labels => ({ cluster: 'eu-1', service: name, team });
const instancesOf = (labels: Labels): readonly Labels[] =>
  Array.from({ length: INSTANCES }, (_, index) => ({
    ...labels,
    instance: `${labels['service']}-${index + 1}`,
  }));

const database = service(DATABASE, 'platform');
const crm = service('crm-db', 'platform');
const search = service('search-api', 'search');
const gateway = service('gateway', 'network');
/** Only these services have the label `depends_on`, so only their alerts are inhibited. */
const dependent = (name: string): Labels => ({ ...service(name, 'shop'), depends_on: DATABASE });
const webServers = [...['cart', 'checkout', 'orders', 'billing'].map(dependent), search, gateway];

/** Returns the `/metrics` page. `broken` has the names of what is broken, `replicas` those of Tocsin's processes. */
export function metricsPage(broken: ReadonlySet<string>, replicas: readonly string[], nowMs: number): string {
  const isDown = broken.has(DATABASE);
  // Values drift a little, so that charts look alive.
  const drift = (index: number): number => Math.round(2 * Math.sin(nowMs / 9_000 + index));
  const samples: readonly (readonly [name: string, labels: Labels, value: number])[] = [
    ['shop_database_up', database, isDown ? 0 : 1],
    ...webServers
      .flatMap(instancesOf)
      .map((labels, index) => ['shop_error_percent', labels, (isDown ? 38 : 2) + drift(index)] as const),
    ['shop_response_seconds', dependent('checkout'), isDown ? 9 : 0.2],
    ['shop_queued_orders', dependent('orders'), (isDown ? 1_400 : 20) + drift(0)],
    ['shop_declined_payments_percent', service('payments', 'shop'), 3 + drift(1)],
    ['shop_memory_percent', search, 61 + drift(2)],
    ['shop_disk_percent', service('image-store', 'platform'), 91],
    ['shop_certificate_days_left', gateway, 12],
    ['shop_backup_age_days', crm, 2],
    ['shop_backup_age_days', database, 0],
    // These have no rule yet. The tutorial adds them.
    ['shop_items_in_stock', { product: 'umbrella' }, 3],
    ['shop_items_in_stock', { product: 'teapot' }, 140],
    ['shop_delivery_days', { carrier: 'snail-mail' }, 9],
    ...replicas.map((name) => ['up', service(name, 'platform'), broken.has(name) ? 0 : 1] as const),
  ];
  const pairs = (labels: Labels): string[] => Object.entries(labels).map(([key, text]) => `${key}="${text}"`);
  return samples.map(([name, labels, value]) => `${name}{${pairs(labels).join(',')}} ${value}\n`).join('');
}

export const shopRules = `# The demo writes this file at every start. Put your own rules into my-rules.yml.
groups:
  - name: shop
    interval: 2s
    rules:
      - alert: PostgresPrimaryDown
        expr: shop_database_up == 0
        labels: { severity: critical }
        annotations: { summary: 'The primary of {{ $labels.service }} does not answer' }
      - alert: HighErrorRate
        expr: shop_error_percent > 10
        for: 4s
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.service }} answers {{ $value }}% of requests with an error' }
      - alert: SlowResponses
        expr: shop_response_seconds > 2
        for: 4s
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.service }} takes {{ $value }} seconds to answer' }
      - alert: OrdersPileUp
        expr: shop_queued_orders > 500
        for: 4s
        labels: { severity: warning }
        annotations: { summary: '{{ $value }} orders wait in the queue' }
      - alert: PaymentsDeclined
        expr: shop_declined_payments_percent > 20
        labels: { severity: critical }
        annotations: { summary: '{{ $value }}% of payments are declined' }
      - alert: HighMemoryUsage
        expr: shop_memory_percent > 90
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.service }} uses {{ $value }}% of its memory' }
      - alert: DiskFillingUp
        expr: shop_disk_percent > 85
        labels: { severity: warning }
        annotations: { summary: 'The disk of {{ $labels.service }} is {{ $value }}% full' }
      - alert: CertificateExpiresSoon
        expr: shop_certificate_days_left < 14
        labels: { severity: warning }
        annotations: { summary: 'The certificate expires in {{ $value }} days' }
      - alert: BackupMissing
        expr: shop_backup_age_days > 1
        labels: { severity: warning }
        annotations: { summary: 'No backup of {{ $labels.service }} for {{ $value }} days' }
      - alert: ReplicaDown
        expr: up == 0
        labels: { severity: critical }
        annotations: { summary: 'The process {{ $labels.service }} of Tocsin is not running' }
`;

export const shopSilence = {
  matchers: 'alertname=DiskFillingUp,service=image-store',
  duration: '7d',
  createdBy: 'nina',
  comment: 'A larger disk is ordered, OPS-398',
} as const;

/** Returns the shop's alertmanager.yml. Its intervals are short, so that people see results quickly. */
export function shopRouting(shopUrl: string): JsonValue {
  const receiver = (name: string): Record<string, JsonValue> => ({
    name,
    send_resolved_when_suppressed: true,
    webhook_configs: [{ url: `${shopUrl}/hook/${name}` }],
  });
  return {
    route: {
      receiver: PLATFORM_CHAT,
      group_by: ['alertname', 'service', 'cluster'],
      group_wait: '3s',
      group_interval: '10s',
      routes: [
        { matchers: ['severity="critical"'], receiver: PAGER, continue: true },
        { matchers: ['team="search"'], receiver: CHAT },
        { matchers: ['team="shop"'], receiver: 'shop-chat' },
        { matchers: ['team=~"platform|network"', 'severity="warning"'], receiver: PLATFORM_CHAT },
      ],
    },
    receivers: [
      { ...receiver(PAGER), fallback: 'manager-phone', escalate_after: '2m' },
      ...[PLATFORM_CHAT, CHAT, 'shop-chat', 'manager-phone'].map(receiver),
    ],
    inhibit_rules: [
      {
        source_matchers: ['alertname="PostgresPrimaryDown"'],
        target_matchers: [`depends_on="${DATABASE}"`],
        equal: ['cluster'],
      },
    ],
  };
}

interface ShopProblem {
  /** The alerts fire while this is broken. Without a cause, they always fire. */
  readonly cause: string | undefined;
  readonly alerts: readonly Labels[];
  readonly receivers: readonly string[];
}

/** Lists the problems of which somebody must be notified. Inhibited alerts and escalations are not among them. */
export function shopProblems(replicas: readonly string[]): readonly ShopProblem[] {
  const problem = (
    alertname: string,
    series: readonly Labels[],
    cause: string | undefined,
    ...receivers: readonly string[]
  ): ShopProblem => {
    const severity = receivers.includes(PAGER) ? 'critical' : 'warning';
    return { cause, receivers, alerts: series.map((labels) => ({ alertname, severity, ...labels })) };
  };
  return [
    problem('PostgresPrimaryDown', [database], DATABASE, PAGER),
    problem('HighErrorRate', instancesOf(search), DATABASE, PAGER, CHAT),
    problem('HighErrorRate', instancesOf(gateway), DATABASE, PAGER),
    problem('CertificateExpiresSoon', [gateway], undefined, PLATFORM_CHAT),
    problem('BackupMissing', [crm], undefined, PLATFORM_CHAT),
    problem('DiskFillingUp', [service('image-store', 'platform')], undefined, PLATFORM_CHAT),
    ...replicas.map((name) => problem('ReplicaDown', [service(name, 'platform')], name, PAGER)),
  ];
}
