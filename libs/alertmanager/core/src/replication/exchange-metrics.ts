export const exchangeMetrics = {
  alerts: {
    name: 'tocsin_cluster_exchanged_alerts_total',
    help: 'Does every sender reach every replica? If so, this hardly increases. It counts alerts that this replica sent to another one that lacked them, or received from it.',
    type: 'counter',
    labels: ['direction'],
    initial: [{ direction: 'sent' }, { direction: 'received' }],
  },
  refused: {
    name: 'tocsin_cluster_refused_alerts_total',
    help: 'Why does this replica lack alerts that the others have? Alerts from other replicas that were refused because of a limit or because they were invalid.',
    type: 'counter',
    labels: [],
  },
} as const;
