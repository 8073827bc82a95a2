export const ledgerMetrics = {
  lost: {
    name: 'tocsin_ledger_records_lost_total',
    help: 'Does the history have gaps? Records that could not be stored: `attempt` for the list of sent notifications, and `history_batch` for a batch of decisions or episodes in the history of alerts.',
    type: 'counter',
    labels: ['kind'],
    initial: [{ kind: 'attempt' }, { kind: 'history_batch' }],
  },
} as const;
