export const consoleMetrics = {
  up: {
    name: 'tocsin_gateway_backend_up',
    help: 'Which backends can the gateway reach? 1 if the last health check of this alertmanager or scheduler passed, otherwise 0.',
    type: 'gauge',
    labels: ['cluster', 'kind', 'backend'],
  },
  alertPosts: {
    name: 'tocsin_gateway_alert_posts_total',
    help: 'Do alerts that are sent to the gateway reach the alertmanagers? Posts of alerts, by how many alertmanagers accepted them: `all`, `some` or `none`.',
    type: 'counter',
    labels: ['cluster', 'accepted_by'],
  },
} as const;
