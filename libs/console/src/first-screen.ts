/** `tocsin problems` says the same as the page Now, so it uses these functions. None of them needs a browser. */
export { assuranceOf, type Signs } from './shared/assurance.ts';
export {
  escalationMark,
  missingPart,
  notifiedOf,
  notifiedSentences,
  VERDICT_WORDS,
} from './shared/notified.ts';
export { leadOf, nameOf, notesOf, shortError, whereOf } from './shared/problem.ts';
export { isFailing } from './shared/receiver-words.ts';
export { replicasOf, type Replicas } from './shared/replica-facts.ts';
export { counted, formatAge } from './shared/words.ts';
