export {
  PostgresDatabase,
  postgresAuditStoreOn,
  postgresLedgerStoreOn,
  postgresRuleStoreOn,
  postgresStateStoreOn,
} from '@tocsin/storage';
