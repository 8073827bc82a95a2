/**
 * @module scheduler-evaluation/evaluation-budget
 *
 * What the templates of a rule may use in one evaluation.
 *
 * Labels identify an alert. If they depended on what other series or rules have spent, the alert would be resolved
 * and fire again under another name. So the labels of each alert have a budget of their own, which is always the
 * same. Annotations share one budget, to which each series adds its allowance.
 */
import type { WallMs } from '@tocsin/kernel';
import { LabelSet, type LabelPair } from '@tocsin/model';
import { lengthOfPairs, TemplateBudget, TemplateReserve, watchTemplateWork } from '@tocsin/templates';

const LABEL_STEPS = 100_000;
const LABEL_TEXT = 4096;

const ANNOTATIONS = { steps: 20_000, stepsMax: 800_000, text: 256 * 1024 };
const ANNOTATION_STEPS_PER_SERIES = 2000;
const ANNOTATION_TEXT_PER_SERIES = 1024;
/** Each alert may also repeat the text of the templates, up to this length. */
const WRITTEN_TEXT_MAX = 16_384;

/** The annotations of all alerts together, with or without templates. Each alert may always have the minimum. */
const ALL_ANNOTATIONS_TEXT = 16_000_000;
const ALERT_ANNOTATIONS_TEXT_MIN = 4096;
const LEFT_OUT: LabelPair = ['annotations_left_out', 'The annotations are too long for so many alerts.'];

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
  /** Set once `fitted` has left out an annotation. */
  fault: string | undefined;
  readonly #seriesCount: number;
  /** Annotations without templates are one object for all alerts, and must stay one. */
  #lastFitted: readonly [given: LabelSet, fitted: LabelSet] | undefined;
  readonly #writtenText: number;
  readonly #itemsPerSeries: number;
  #items = 0;
  #isSliceSpent = watchTemplateWork(SLICE_STEPS);

  constructor(rule: TemplatedRule, seriesCount: number, reserve: TemplateReserve | undefined, now: WallMs) {
    this.#seriesCount = seriesCount;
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

  /** Leaves out the longest annotations of an alert if they exceed its share, and adds one that says so. */
  fitted(annotations: LabelSet): LabelSet {
    if (this.#lastFitted?.[0] === annotations) return this.#lastFitted[1];
    const max = Math.max(ALERT_ANNOTATIONS_TEXT_MIN, Math.floor(ALL_ANNOTATIONS_TEXT / this.#seriesCount));
    const { pairs } = annotations;
    this.#lastFitted = [annotations, annotations];
    if (lengthOfPairs(pairs) <= max) return annotations;
    this.fault = `expected at most ${max} characters in the annotations of each of ${this.#seriesCount} alerts; leaving out the longest`;
    const lengthOf = ([name, text]: LabelPair): number => name.length + text.length;
    let length = 0;
    const kept = pairs
      .toSorted((a, b) => lengthOf(a) - lengthOf(b))
      .filter((pair) => (length += lengthOf(pair)) <= max);
    this.#lastFitted = [annotations, LabelSet.of([...kept, LEFT_OUT])];
    return this.#lastFitted[1];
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
