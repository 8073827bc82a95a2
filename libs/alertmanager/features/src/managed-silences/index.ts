export type { ManagedSilences } from './managed-silences.ts';
