/**
 * The rules that change or drop alerts when they arrive, in the syntax of Prometheus. They are usually used to remove
 * the labels in which the replicas of a Prometheus differ, so that their alerts become one.
 *
 * They have a file of their own, because Alertmanager refuses a configuration with a section that it does not know.
 */
import { LabelSet, readRelabelRules, relabel, type RelabelRule } from '@tocsin/model';
import { Field, DocumentErrors } from '@tocsin/settings';
import type { PostedAlert } from './alert-store.ts';
import type { AlertmanagerParts } from '../parts.ts';

type Parts = Pick<AlertmanagerParts, 'readDocument' | 'readRelabelConfig'>;

export class AlertRelabelling {
  readonly #parts: Parts;
  #rules: readonly RelabelRule[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Rejects with AppError if the file is invalid or cannot be read. The earlier rules then stay in use. */
  async load(): Promise<void> {
    const text = await this.#parts.readRelabelConfig?.();
    if (text === undefined) return;
    const errors = new DocumentErrors();
    const root = Field.root(this.#parts.readDocument(text), errors).object(['alert_relabel_configs']);
    const rules = readRelabelRules(root?.alert_relabel_configs);
    errors.throwIfAny();
    this.#rules = rules;
  }

  /** Returns undefined if the alert must be dropped. */
  readonly apply = (alert: PostedAlert): PostedAlert | undefined => {
    if (this.#rules.length === 0) return alert;
    // The text by which a repeated alert is recognised belongs to the labels before the change.
    const { known: _, isPrepared: __, ...given } = alert;
    const before = given.labels instanceof LabelSet ? given.labels : LabelSet.of(given.labels);
    const labels = relabel(before, this.#rules);
    return labels && { ...given, labels: labels.pairs };
  };
}
