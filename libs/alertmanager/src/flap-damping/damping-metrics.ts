export const dampingMetrics = {
  flaps: {
    name: 'tocsin_flaps_damped_total',
    help: 'Times that an alert fired again in a group while resolve_delay held back its end. Each replica counts them.',
    type: 'counter',
    labels: [],
  },
} as const;
