/** An alertmanager in virtual time, for tests and for the conformance sets. */
export {
  HOUR,
  MINUTE,
  reasonOf,
  SECOND,
  TestAlertmanager,
  textOf,
  type PostedAlert,
  type TestAlertmanagerOptions,
} from './test-alertmanager.ts';
export { configurationOf } from './configuration.ts';
export { FakeCluster } from './fake-cluster.ts';
export * from './on-call.ts';
export { callersOf } from './callers.ts';
