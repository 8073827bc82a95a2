/**
 * @module alertmanager-core/alerts/alert-texts
 *
 * Remembers the JSON of labels as senders write it, so that an alert that is sent again is recognised without
 * parsing. The whole text is compared, not only a hash, since a collision would change the wrong alert. A
 * text is kept as long as its alert. It needs little memory: most senders write labels in the same form in
 * which they are kept here, and then both share one text.
 */
import { ownCopy, type LabelSet } from '@tocsin/model';
import type { KeptAlert } from './kept-alert.ts';

export interface KnownText {
  /** The labels as the sender wrote them. */
  text: string;
  labels: LabelSet;
  annotationsText: string;
  annotations: LabelSet;
  /** The alert with these labels, while it is in memory. */
  kept: KeptAlert | undefined;
}

export class AlertTexts {
  readonly #byText = new Map<string, KnownText>();

  get size(): number {
    return this.#byText.size;
  }

  get(labelsText: string): KnownText | undefined {
    return this.#byText.get(labelsText);
  }

  keep(known: KnownText, kept: KeptAlert): void {
    const { annotations, labels } = kept.alert;
    // An alert that was restored or came from a peer has label sets already, and must not be in memory twice.
    if (known.labels !== labels && known.labels.equals(labels)) {
      known.labels = labels;
      known.text = keptText(known.text, labels);
    }
    if (known.annotations !== annotations && known.annotations.equals(annotations)) {
      known.annotations = annotations;
      known.annotationsText = keptText(known.annotationsText, annotations);
    }
    known.kept = kept;
    this.#byText.set(known.text, known);
  }

  forget(known: KnownText): void {
    known.kept = undefined;
    if (this.#byText.get(known.text) === known) this.#byText.delete(known.text);
  }
}

/** Returns a text that can be kept without keeping the whole request: that of the label set, or a copy. */
export const keptText = (text: string, set: LabelSet): string =>
  set.json === text ? set.json : ownCopy(text);
