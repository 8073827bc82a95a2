export const databaseMetrics = {
  unreachable: {
    name: 'tocsin_database_unreachable',
    help: '1 while the database of --database.url does not accept data, for whatever reason. The data is kept in files and memory and written later.',
    type: 'gauge',
    labels: [],
  },
} as const;
