export const consoleMetrics = {
  up: {
    name: 'tocsin_console_backend_up',
    help: '1 if the last health check of this alertmanager or scheduler passed, otherwise 0.',
    type: 'gauge',
    labels: ['cluster', 'kind', 'backend'],
  },
  duration: {
    name: 'tocsin_console_backend_request_duration_seconds',
    help: 'Duration of requests to backends, without health checks. The code is the HTTP status, or `error` without an answer.',
    type: 'histogram',
    labels: ['cluster', 'kind', 'code'],
    buckets: [0.005, 0.025, 0.1, 0.5, 1, 5, 30],
  },
  failovers: {
    name: 'tocsin_console_failovers_total',
    help: 'Reads that were sent to another backend, because one had failed.',
    type: 'counter',
    labels: ['cluster', 'kind'],
  },
  alertPosts: {
    name: 'tocsin_console_alert_posts_total',
    help: 'Posts of alerts, by how many alertmanagers accepted them: `all`, `some` or `none`.',
    type: 'counter',
    labels: ['cluster', 'accepted_by'],
  },
  unconfirmed: {
    name: 'tocsin_console_unconfirmed_writes_total',
    help: 'Writes that were answered although a replica had not confirmed them.',
    type: 'counter',
    labels: ['cluster', 'kind'],
  },
} as const;
