export const deadLetterMetrics = {
  letters: {
    name: 'tocsin_dead_letters_total',
    help: 'Were notifications lost? Notifications that cannot be delivered any more: the receiver refused them for good, or their alerts were resolved first.',
    type: 'counter',
    labels: ['why'],
    initial: [{ why: 'refused' }, { why: 'ended' }],
  },
  discarded: {
    name: 'tocsin_dead_letters_discarded_total',
    help: 'Is the list of dead letters complete? Dead letters and failed notifications that were deleted because there were too many.',
    type: 'counter',
    labels: [],
  },
} as const;
