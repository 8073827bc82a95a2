export const databaseMetrics = {
  unreachable: {
    name: 'tocsin_database_unreachable',
    help: 'Is the database unreachable? 1 while the one of --database.url does not accept data, for whatever reason. The data is kept in files and memory and written later.',
    type: 'gauge',
    labels: [],
  },
} as const;
