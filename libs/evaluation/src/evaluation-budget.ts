/**
 * @module evaluation/evaluation-budget
 *
 * What the templates of a rule may use in one evaluation (docs/adr/0111-templates-share-budgets.md).
 *
 * Labels identify an alert. If they depended on what other series or rules have spent, the alert would be resolved
 * and fire again under another name. So the labels of each alert have a budget of their own, which is always the
 * same. Annotations share one budget, to which each series adds its allowance.
 */
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import { lengthOfPairs, TemplateBudget, TemplateReserve, watchTemplateWork } from '@tocsin/templating';

const LABEL_STEPS = 100_000;
const LABEL_TEXT = 4096;

const ANNOTATIONS = { steps: 20_000, stepsMax: 800_000, text: 256 * 1024 };
const ANNOTATION_STEPS_PER_SERIES = 2000;
const ANNOTATION_TEXT_PER_SERIES = 1024;
/** Each alert may also repeat the text of the templates, up to this length. */
const WRITTEN_TEXT_MAX = 16_384;

/** Templates may search each character of the series with a pattern, and repeat it a few times. */
const STEPS_PER_CHARACTER = 20;
const TEXT_PER_CHARACTER = 4;

/** Other work gets a chance after this many labels and annotations, or steps of their templates. */
const SLICE_ITEMS = 5000;
const SLICE_STEPS = 200_000;

/** The reserve of a scheduler. It is large, because annotations that list the result of a query need much. */
export const annotationReserve = (): TemplateReserve => new TemplateReserve(20_000_000);

interface TemplatedRule {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
}

export class EvaluationBudget {
  readonly annotations: TemplateBudget;
  readonly #writtenText: number;
  readonly #itemsPerSeries: number;
  #items = 0;
  #isSliceSpent = watchTemplateWork(SLICE_STEPS);

  constructor(rule: TemplatedRule, reserve: TemplateReserve | undefined, now: WallMs) {
    this.annotations = TemplateBudget.of(ANNOTATIONS, reserve, now);
    this.#writtenText = Math.min(WRITTEN_TEXT_MAX, lengthOfPairs(rule.annotations.pairs));
    this.#itemsPerSeries = Math.max(5, rule.labels.pairs.length + rule.annotations.pairs.length);
  }

  /** Adds the allowance of a series to `annotations`, and returns the budget for its labels. */
  beginSeries(series: LabelSet): TemplateBudget {
    const length = lengthOfPairs(series.pairs);
    const [steps, text] = [length * STEPS_PER_CHARACTER, length * TEXT_PER_CHARACTER];
    this.annotations.add({
      steps: ANNOTATION_STEPS_PER_SERIES + steps,
      text: ANNOTATION_TEXT_PER_SERIES + this.#writtenText + text,
    });
    return TemplateBudget.repeatable({ steps: LABEL_STEPS + steps, text: LABEL_TEXT + text });
  }

  /** Must be called before each series. Yields once if it is time to let other work run. */
  *pause(): Generator<void, void> {
    if (this.#items >= SLICE_ITEMS || this.#isSliceSpent()) {
      yield;
      this.#items = 0;
      this.#isSliceSpent = watchTemplateWork(SLICE_STEPS);
    }
    this.#items += this.#itemsPerSeries;
  }
}
