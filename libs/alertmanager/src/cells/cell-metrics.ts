export const cellMetrics = {
  forwards: {
    name: 'tocsin_cell_forwards_total',
    help: 'Requests and batches of alerts that this replica has forwarded to another cell. The outcome is answered or failed.',
    type: 'counter',
    labels: ['cell', 'outcome'],
  },
  standingIn: {
    name: 'tocsin_cell_stand_in_tenants',
    help: 'Tenants of other cells whose alerts this replica notifies itself, because it could not hand them over.',
    type: 'gauge',
    labels: [],
  },
} as const;
