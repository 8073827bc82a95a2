/**
 * `match` and `reReplaceAll`. Users write the patterns, so they are limited to RE2 and their cost is charged to
 * the budget.
 */
import { AppError, messageOf } from '@tocsin/kernel';
import { compileRegex, goQuote, type Regex } from '@tocsin/model';
import { spendPattern } from './pattern-cost.ts';
import { STRING, textOf, type CallContext, type GoFunction, type Value } from './values.ts';

/** Steps per character of text, based on the cost of the regex engine compared with a node of the tree. */
const STEPS_PER_UNIT = 8;
/** Steps per instruction of a large pattern, for each character. */
const STEPS_PER_INSTRUCTION = 0.5;
const STEPS_PER_PATTERN = 50;
/** A replacement that may become longer than this is charged before it is made. */
const UNCHECKED_LENGTH = 16_384;

const searchSteps = ({ matchCost }: Regex, { length }: string): number =>
  STEPS_PER_PATTERN + length * Math.max(STEPS_PER_UNIT, matchCost * STEPS_PER_INSTRUCTION);

export const REGEX_FUNCTIONS: Readonly<Record<string, GoFunction>> = {
  match: { params: [STRING, STRING], call: match },
  reReplaceAll: { params: [STRING, STRING, STRING], call: replaceAll },
};

function match([pattern, text]: readonly Value[], { budget }: CallContext): boolean {
  const subject = textOf(text) ?? '';
  const source = textOf(pattern) ?? '';
  spendPattern(budget, source);
  const regex = compileRegex(source);
  budget.spend(searchSteps(regex, subject));
  return regex.test(subject);
}

function replaceAll([pattern, replacement, text]: readonly Value[], { budget }: CallContext): string {
  const source = textOf(pattern) ?? '';
  const template = textOf(replacement) ?? '';
  const subject = textOf(text) ?? '';
  spendPattern(budget, source);
  const regex = compileOrPanic(source);
  budget.spend(searchSteps(regex, subject));
  // A group is part of its match, and matches do not overlap. So each reference adds at most the length of the text.
  const references = template.split('$').length;
  const grown = subject.length * references;
  budget.spend(references * STEPS_PER_UNIT);
  if (grown + (subject.length + 1) * template.length > UNCHECKED_LENGTH) {
    const matches = regex.findAll(subject).length;
    budget.spendText(grown + matches * template.length);
    budget.spend(matches * references);
  }
  return regex.replaceAll(subject, template);
}

// Go compiles this pattern with MustCompile, which includes it in the error text.
function compileOrPanic(pattern: string): Regex {
  try {
    return compileRegex(pattern);
  } catch (thrown) {
    const quoted = pattern.includes('`') ? goQuote(pattern) : `\`${pattern}\``;
    throw AppError.invalid(`regexp: Compile(${quoted}): ${messageOf(thrown)}`);
  }
}
