export * from './checks.ts';
export * from './diagnose.ts';
export { REPLICA_ID, reportedNames } from './names.ts';
export type {
  CheckName,
  ClusterReport,
  DatabaseReplica,
  Dependency,
  Finding,
  ReplicaHealth,
  SchedulerReport,
  Severity,
  TenantReport,
} from './report.ts';
export { counted } from './scene.ts';
