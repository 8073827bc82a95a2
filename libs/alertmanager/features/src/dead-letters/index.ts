export { letterOfRow } from './dead-letter.ts';
export type { DeadLetters } from './dead-letters.ts';
