/**
 * All spans and their attributes. The compiler allows no others, and `npm run gen` prints these tables as
 * docs/reference/spans.md. Operators search for these names, so a new name is a `[CHANGE]` in the changelog.
 *
 * An attribute has the name that the semantic conventions of OpenTelemetry give it, or else begins with `tocsin.`.
 * No attribute may contain the URL of a receiver or a data source, because URLs often contain secrets.
 */
export const spanAttributes = {
  'error.type':
    'Why the operation failed: an HTTP status, a code such as `deadline` or `serverError`, or `_OTHER`. Every failed span has it.',
  'http.request.method': 'The method of the request.',
  'http.response.status_code': 'The status of the answer, if there was one.',
  'http.route': 'The route that matched, such as `/api/v2/silence/{silenceID}`.',
  'server.address': 'The host that was called.',
  'server.port': 'The port that was called.',
  'url.path': 'The path without the route prefix. The signature of an acknowledgement link is masked.',
  'tocsin.alerts.count': 'The number of alerts.',
  'tocsin.alerts.firing': 'The number of firing alerts that are not suppressed.',
  'tocsin.alerts.rejected': 'The number of alerts that were invalid or exceeded a limit.',
  'tocsin.alerts.resolved': 'The number of resolved alerts that are not suppressed.',
  'tocsin.attempt': 'The number of the attempt in this flush, starting with 1.',
  'tocsin.cluster.position': 'The position of the replica. The replica in position 0 sends first.',
  'tocsin.data_source.name': 'The name of the data source.',
  'tocsin.data_source.type': 'The type of the data source, such as `prometheus`.',
  'tocsin.digest.notifications': 'The number of notifications in the digest that replaced this one.',
  'tocsin.group.key': 'The group key, such as `{}:{alertname="DiskFull"}`.',
  'tocsin.integration.index': 'Which integration of this type in the receiver, starting with 0.',
  'tocsin.integration.name': 'The type of the integration, such as `slack`.',
  'tocsin.notification.id': 'The notification ID. Webhooks get it in the header `Idempotency-Key`.',
  'tocsin.notification.reason': 'Why people are notified, such as `first notification`.',
  'tocsin.outcome':
    '`delivered`, `retry` or `failed`. `already-delivered` means that an earlier request had sent the notification, and `outdated` that a process paused and has to decide again.',
  'tocsin.receiver.name': 'The name of the receiver.',
  'tocsin.route.id': 'The ID of the route in the routing tree.',
  'tocsin.rule.file': 'The file or folder of the rule.',
  'tocsin.rule.group': 'The name of the rule group.',
  'tocsin.rule.name': 'The name of the rule.',
  'tocsin.rule.samples': 'The number of samples that the rule returned.',
  'tocsin.sender': 'The name of the scheduler replica.',
  'tocsin.tenant': 'The name of the tenant. It is empty for the default tenant.',
  'tocsin.wait.reason':
    '`turn` if the replica waited for those before it. Otherwise its destination was `busy`, `unreachable`, `paused` or at its `rate-limit`.',
} as const;

export type SpanAttribute = keyof typeof spanAttributes;

export interface SpanSpec<Attribute extends SpanAttribute = SpanAttribute> {
  /** Words in capitals stand for a value. Such a span gets its name from `Span.rename`. */
  readonly name: string;
  readonly kind: 'internal' | 'server' | 'client';
  readonly services: readonly ('scheduler' | 'alertmanager' | 'receivers' | 'gateway')[];
  readonly help: string;
  readonly attributes: readonly Attribute[];
}

/** The spans are listed in the order in which an alert passes them. */
export const spans = {
  rule: {
    name: 'rule',
    kind: 'internal',
    services: ['scheduler'],
    help: 'One evaluation of a rule. It starts a trace.',
    attributes: [
      'tocsin.tenant',
      'tocsin.rule.name',
      'tocsin.rule.group',
      'tocsin.rule.file',
      'tocsin.rule.samples',
    ],
  },
  query: {
    name: 'query',
    kind: 'client',
    services: ['scheduler'],
    help: 'One query of a rule, including the wait for a free connection. Its parent is `rule`. Data sources with an HTTP API get the header `traceparent`.',
    attributes: ['tocsin.data_source.name', 'tocsin.data_source.type', 'server.address', 'server.port'],
  },
  writeSamples: {
    name: 'write samples',
    kind: 'client',
    services: ['scheduler'],
    help: 'The result of a recording rule, or the series `ALERTS`, is written to a data source. Its parent is `rule`.',
    attributes: ['tocsin.data_source.name', 'tocsin.data_source.type', 'server.address', 'server.port'],
  },
  sendAlerts: {
    name: 'send alerts',
    kind: 'client',
    services: ['scheduler'],
    help: 'A batch of alerts is sent to one alertmanager. Its parent is `rule`. A batch with the alerts of several rules starts a trace and has links to them.',
    attributes: ['tocsin.alerts.count', 'server.address', 'server.port'],
  },
  receiveAlerts: {
    name: 'receive alerts',
    kind: 'server',
    services: ['alertmanager'],
    help: 'A batch of alerts that arrived over gRPC is stored and routed. Its parent is `send alerts`.',
    attributes: ['tocsin.tenant', 'tocsin.sender', 'tocsin.alerts.count', 'tocsin.alerts.rejected'],
  },
  httpRequest: {
    name: 'METHOD ROUTE',
    kind: 'server',
    services: ['alertmanager', 'gateway'],
    help: 'An HTTP request, such as `POST /api/v2/alerts`. Its parent comes from the header `traceparent`. If the path is unknown, or the gateway only passes the request on, the name is just the method. Health checks and `/metrics` have no span.',
    attributes: ['http.request.method', 'http.route', 'url.path', 'http.response.status_code'],
  },
  forward: {
    name: 'METHOD',
    kind: 'client',
    services: ['gateway'],
    help: 'The gateway passes a request on to one backend.',
    attributes: ['http.request.method', 'server.address', 'server.port', 'http.response.status_code'],
  },
  flush: {
    name: 'flush',
    kind: 'internal',
    services: ['alertmanager'],
    help: 'A flush in which this replica notifies somebody, or tries to. If an alert has started or ended since the previous flush, its parent is the `rule` or the HTTP request that reported this. Otherwise it starts a trace. It has links to the traces of the other alerts, at most 64.',
    attributes: ['tocsin.tenant', 'tocsin.group.key', 'tocsin.route.id', 'tocsin.alerts.count'],
  },
  wait: {
    name: 'wait',
    kind: 'internal',
    services: ['alertmanager'],
    help: 'The time before the first attempt, if the notification had to wait for its turn or its destination. Its parent is `flush`.',
    attributes: ['tocsin.wait.reason', 'tocsin.cluster.position'],
  },
  notification: {
    name: 'notification',
    kind: 'internal',
    services: ['alertmanager'],
    help: 'All attempts to notify one integration. Its parent is `flush`. It fails if the replica gives up.',
    attributes: [
      'tocsin.receiver.name',
      'tocsin.integration.name',
      'tocsin.integration.index',
      'tocsin.notification.id',
      'tocsin.notification.reason',
      'tocsin.alerts.firing',
      'tocsin.alerts.resolved',
      'tocsin.digest.notifications',
    ],
  },
  callReceivers: {
    name: 'call receivers',
    kind: 'client',
    services: ['alertmanager'],
    help: 'One attempt, until a receivers replica reports the outcome. Its parent is `notification`. The attempt for a digest has links to the other notifications in it. Without separate receivers, the address is `in-process`.',
    attributes: ['tocsin.attempt', 'tocsin.outcome', 'server.address', 'server.port'],
  },
  deliver: {
    name: 'deliver',
    kind: 'client',
    services: ['receivers', 'alertmanager'],
    help: 'The message is built and sent to its destination. Its parent is `call receivers`; a test message starts a trace. Webhooks and gRPC integrations get the header `traceparent`.',
    attributes: [
      'tocsin.receiver.name',
      'tocsin.integration.name',
      'tocsin.notification.id',
      'tocsin.alerts.count',
      'http.response.status_code',
    ],
  },
} as const;
