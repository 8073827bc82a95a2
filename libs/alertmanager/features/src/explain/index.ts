export { routeFacts } from './explain.ts';
export type { suppressionWords } from './suppression.ts';
export { labelsOf } from './target.ts';
