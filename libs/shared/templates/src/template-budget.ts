/**
 * @module templates/template-budget
 *
 * A limit for each template is not enough, because their author also chooses how many there are. So all templates
 * of a notification, of an alert or of an evaluation share a `TemplateBudget`. A template may spend half of what is
 * left, so that one endless template does not take the texts of the others.
 *
 * The author also chooses the number of groups and rules. So a budget is small, and grows with the data that its
 * templates have to show. Honest templates that need more take it from a `TemplateReserve`, which many budgets share
 * and which fills up slowly. A thousand hostile groups can spend the reserve only once.
 */
import { AppError } from '@tocsin/kernel';

/** The reserve regains this many steps in a millisecond, which is a few percent of a core. */
const REFILL_STEPS_PER_MS = 200;
/** Replaces the reserve in a budget that has none, such as that of a preview. */
const UNRESERVED_STEPS = 200_000;
/** With fewer steps, a template is not started, because its failure would cost more than that. */
const STEPS_MIN = 500;

/** What the templates of a budget may use together. */
interface Allowance {
  /** See `TemplateLimits.maxSteps`. */
  readonly steps: number;
  /** The length of all results in UTF-16 units. */
  readonly text: number;
}

interface BudgetOptions extends Allowance {
  /** Limits the steps between two calls of `add`, including those from the reserve. This is the longest stall. */
  readonly stepsMax: number;
}

/** Steps for templates that need more than their allowance. It is full at first. */
export class TemplateReserve {
  steps: number;
  readonly #capacity: number;
  #filledAt = Infinity;

  constructor(capacity = 1_000_000) {
    this.#capacity = capacity;
    this.steps = capacity;
  }

  /** `now` is in milliseconds. A time that lies before an earlier one adds nothing. */
  refill(now: number): void {
    const elapsed = now - this.#filledAt;
    if (elapsed > 0) this.steps = Math.min(this.#capacity, this.steps + elapsed * REFILL_STEPS_PER_MS);
    // Rules are evaluated out of order by seconds. A larger step back means that the clock was set.
    if (elapsed > 0 || elapsed < -600_000) this.#filledAt = now;
  }
}

/** Templates that are not started all fail with this object, because creating an error takes long. */
export const BUDGET_SPENT: AppError = new AppError(
  'limit',
  'the templates need too much work or produce too much text; use fewer or simpler ones',
);

export class TemplateBudget {
  #steps: number;
  #text: number;
  /** The steps that were spent since the last call of `add`. */
  #spent = 0;
  readonly #stepsMax: number;
  readonly #reserve: TemplateReserve | undefined;
  /** Defined if the result must not depend on which patterns are cached. They were paid for already. */
  readonly paidPatterns: Set<string> | undefined;

  private constructor(
    { steps, stepsMax, text }: BudgetOptions,
    reserve?: TemplateReserve,
    paidPatterns?: Set<string>,
  ) {
    this.#stepsMax = stepsMax;
    this.#steps = steps;
    this.#text = text;
    this.#reserve = reserve;
    this.paidPatterns = paidPatterns;
  }

  /** A budget that can also spend the reserve. `now` is in milliseconds. */
  static of(options: BudgetOptions, reserve: TemplateReserve | undefined, now: number): TemplateBudget {
    reserve?.refill(now);
    const budget = new TemplateBudget(options, reserve);
    if (reserve === undefined) budget.add({ steps: UNRESERVED_STEPS, text: 0 });
    return budget;
  }

  /** A budget with which the same templates and data have the same result, at any time and on any replica. */
  static repeatable(allowance: Allowance): TemplateBudget {
    return new TemplateBudget({ stepsMax: allowance.steps, ...allowance }, undefined, new Set());
  }

  /** The steps that the next template may spend. */
  get share(): number {
    const left = Math.min(
      this.#stepsMax - this.#spent,
      Math.max(0, this.#steps) + (this.#reserve?.steps ?? 0),
    );
    return Math.floor(left / 2);
  }

  /** The length that the result of the next template may have. */
  get text(): number {
    return this.#text;
  }

  /** True if no template is started any more. */
  get isSpent(): boolean {
    return this.share < STEPS_MIN || this.#text <= 0;
  }

  /** Adds the allowance of a further alert. */
  add({ steps, text }: Allowance): void {
    this.#steps = this.#steps + steps;
    this.#text += text;
    this.#spent = 0;
  }

  /** Takes the steps from the allowance first, and then from the reserve. A debt is paid by the next `add`. */
  charge(steps: number, text: number): void {
    const reserved = Math.min(this.#reserve?.steps ?? 0, Math.max(0, steps - Math.max(0, this.#steps)));
    if (this.#reserve !== undefined) this.#reserve.steps -= reserved;
    this.#steps -= steps - reserved;
    this.#spent += steps;
    this.#text -= text;
  }
}

type Pairs = Iterable<readonly [name: string, value: string]>;

/** The length of all names and values. */
export function lengthOfPairs(pairs: Pairs): number {
  let length = 0;
  for (const [name, value] of pairs) length += name.length + value.length;
  return length;
}

/** The steps that templates get for showing these alerts: several times what public templates need. */
export function stepsForAlerts(
  alerts: Iterable<{
    readonly labels: { readonly pairs: Pairs };
    readonly annotations: { readonly pairs: Pairs };
  }>,
): number {
  let steps = 0;
  for (const { annotations, labels } of alerts) {
    steps += 1000 + (lengthOfPairs(labels.pairs) + lengthOfPairs(annotations.pairs)) * 8;
    // No budget can spend more.
    if (steps >= 4_000_000) break;
  }
  return steps;
}
