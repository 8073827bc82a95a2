export const cellMetrics = {
  forwards: {
    name: 'tocsin_cell_forwards_total',
    help: 'How much traffic arrives at the wrong cell, and does it reach the right one? Requests and batches of alerts that this replica has forwarded to another cell. The outcome is answered or failed.',
    type: 'counter',
    labels: ['cell', 'outcome'],
  },
} as const;
