export const escalationMetrics = {
  escalations: {
    name: 'tocsin_escalations_total',
    help: 'How often does nobody acknowledge in time? Escalations that this replica delivered after escalate_after.',
    type: 'counter',
    labels: [],
  },
} as const;
