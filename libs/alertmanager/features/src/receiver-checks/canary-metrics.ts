export const canaryMetrics = {
  deliveredAt: {
    name: 'tocsin_canary_last_delivered_timestamp_seconds',
    help: 'Would a notification arrive now? The time at which any replica last delivered a canary through this integration. 0: not within twice its interval.',
    type: 'gauge',
    labels: ['tenant', 'receiver', 'integration', 'index'],
  },
} as const;
