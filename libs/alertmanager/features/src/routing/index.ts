export { withTemplate, withWrittenPart } from './parts.ts';
export { requireKnownDestinations } from './reading-secrets.ts';
export { isRestrictedTenant, restrictedForTest } from './restricted-receivers.ts';
