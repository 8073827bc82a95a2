export {
  PostgresDatabase,
  postgresAppendOnlyStoreOn,
  postgresLeaseStoreOn,
  postgresRuleStoreOn,
  postgresStateStoreOn,
} from '@tocsin/storage';
