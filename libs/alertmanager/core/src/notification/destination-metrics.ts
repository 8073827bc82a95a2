export const destinationMetrics = {
  lastDelivery: {
    name: 'tocsin_destination_last_delivery_timestamp_seconds',
    help: 'When did this destination last work? The time at which this replica last delivered a notification to it. 0: never since its start.',
    type: 'gauge',
    labels: ['tenant', 'receiver', 'integration', 'index'],
  },
  waiting: {
    name: 'tocsin_destination_waiting_notifications',
    help: 'Where do notifications pile up? Notifications that are due but have to wait, because the destination is unreachable, requested a pause, has a rate limit, or has too many requests in progress.',
    type: 'gauge',
    labels: ['tenant', 'receiver', 'integration', 'index'],
  },
  unreachable: {
    name: 'tocsin_destination_away',
    help: 'Which destination is unreachable? 1 while it has failed several times in a row and gets only one notification at a time.',
    type: 'gauge',
    labels: ['tenant', 'receiver', 'integration', 'index'],
  },
} as const;
