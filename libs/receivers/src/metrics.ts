export const receiversMetrics = {
  requests: {
    name: 'tocsin_receivers_requests_total',
    help: 'Which receivers replica fails to deliver? Notification attempts by their outcome.',
    type: 'counter',
    labels: ['integration', 'status'],
  },
  inFlight: {
    name: 'tocsin_receivers_requests_in_flight',
    help: 'Are more receivers replicas needed? Notification attempts in progress.',
    type: 'gauge',
    labels: [],
  },
} as const;
