/**
 * An alert may be inhibited by one that the caller must not see. Explanations then say so without its labels. They are
 * removed from the finished sentences, because other replicas write some of them and know nothing about the caller.
 */
import { isInScope, type LabelScope } from '@tocsin/kernel';
import { parseMatchers } from '@tocsin/model';

/** It is greedy, so that no label value can end the match early. */
const INHIBITOR = /(?<=inhibited by )\{.*\}(?= \(rule )/s;

/** `answer` must be plain JSON data. */
export function withHiddenInhibitors<T>(scope: LabelScope, answer: T): T {
  if (scope === undefined) return answer;
  const shown = (labels: string): string =>
    isVisible(scope, labels) ? labels : 'an alert outside of your scope';
  return JSON.parse(JSON.stringify(answer), (name, value: unknown) => {
    if (typeof value === 'string') return value.replace(INHIBITOR, shown);
    return name === 'sourceLabels' && !isInScope(scope, value as Record<string, string>) ? {} : value;
  }) as T;
}

function isVisible(scope: LabelScope, labels: string): boolean {
  try {
    return isInScope(
      scope,
      new Map(parseMatchers(labels, 'utf8').matchers.map(({ name, value }) => [name, value])),
    );
  } catch {
    return false;
  }
}
