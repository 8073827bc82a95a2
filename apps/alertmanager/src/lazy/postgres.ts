export {
  PostgresDatabase,
  postgresAppendOnlyStoreOn,
  postgresRuleStoreOn,
  postgresStateStoreOn,
} from '@tocsin/storage';
