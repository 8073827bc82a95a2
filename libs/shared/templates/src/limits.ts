import { AppError } from '@tocsin/kernel';
import type { TemplateBudget } from './template-budget.ts';

/**
 * Limits for the execution of a template. Users write templates, so an endless one must not block the process. The
 * work is counted in steps and not in time, so that the same template with the same data has the same result on
 * every replica.
 */
export interface TemplateLimits {
  /** Maximum length of the result, and of any text that a function creates, in UTF-16 units. */
  readonly maxOutput: number;
  /** Each node, call and element counts as one step, and so do 8 units of created text. A step takes 100 to 400 ns. */
  readonly maxSteps: number;
  /**
   * Maximum depth of evaluation, including called templates. A block counts 1, a `range` 2 and a pipeline 3, which
   * is roughly proportional to their use of the stack. The default stack of Node.js is enough for 1900.
   */
  readonly maxDepth: number;
}

export const DEFAULT_LIMITS: TemplateLimits = {
  maxOutput: 10 * 1024 * 1024,
  maxSteps: 2_000_000,
  maxDepth: 1000,
};

/** Maximum depth of nested parentheses and blocks in a text. */
export const MAX_PARSE_DEPTH: number = 500;
/** Maximum length of a template in UTF-16 units. */
export const MAX_TEMPLATE_TEXT: number = 4 * 1024 * 1024;
/** Maximum depth of nested values, such as lists in lists, that can be printed or converted to JSON. */
export const MAX_VALUE_DEPTH: number = 100;
/** Maximum width and precision in a format such as `%123d`. The limit of Go is also a million. */
export const MAX_FORMAT_WIDTH: number = 1_000_000;

/** Number of text units that most functions read in the time of one step. */
export const UNITS_PER_STEP = 32 as const;
/** Created text costs more than its time, because it takes memory. */
const CREATED_UNITS_PER_STEP = 8;

/** The unit in which the work of patterns is counted is about half a step. */
export const STEPS_PER_PATTERN_UNIT = 0.5;

let stepsDone = 0;

/**
 * Returns a function that says whether the templates of this process have spent `steps` since this call. Loops use
 * it to take a break, or to stop.
 */
export function watchTemplateWork(steps: number): () => boolean {
  const end = stepsDone + steps;
  return () => stepsDone >= end;
}

/** Counts the resources used by one execution. */
export class Budget {
  readonly limits: TemplateLimits;
  /** The current depth. Texts that functions render continue from the depth of their call. */
  depth = 0;
  #stepsLeft: number;
  /** Work that is charged afterwards, because it cannot be refused. */
  #extraSteps = 0;
  readonly #shared: TemplateBudget | undefined;

  /** With `shared`, the limits are no higher than what it has left. */
  constructor(limits: TemplateLimits, shared?: TemplateBudget) {
    this.limits =
      shared === undefined
        ? limits
        : {
            maxOutput: limits.maxOutput,
            maxSteps: Math.min(limits.maxSteps, shared.share),
            maxDepth: limits.maxDepth,
          };
    this.#stepsLeft = this.limits.maxSteps;
    this.#shared = shared;
  }

  spend(steps: number): void {
    this.#stepsLeft -= steps;
    if (this.#stepsLeft < 0) {
      // The work that was refused is not done, so the other templates do not pay for it.
      this.#stepsLeft = 0;
      throw new AppError('limit', `template needs more than ${this.limits.maxSteps} steps`);
    }
  }

  /** Charges a text of `length` units, and throws if it is longer than the allowed output. */
  spendText(length: number): void {
    if (length > this.limits.maxOutput) throw new AppError('limit', 'template output exceeds maximum size');
    this.spend(1 + Math.floor(length / CREATED_UNITS_PER_STEP));
  }

  /** The patterns that were charged already, if that must not depend on the cache of the process. */
  get paidPatterns(): Set<string> | undefined {
    return this.#shared?.paidPatterns;
  }

  /** Charges work that was done already, such as describing a failure. */
  addSteps(steps: number): void {
    this.#extraSteps += steps;
  }

  /** Ends the execution. `length` is that of its result. */
  settle(length: number): void {
    const steps = this.limits.maxSteps - this.#stepsLeft + this.#extraSteps;
    stepsDone += steps;
    this.#shared?.charge(steps, length);
  }
}
