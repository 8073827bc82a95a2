/**
 * Implements `routeLabels NAME`, which returns the value of a label of the route. The value may be a template for
 * the same data and may use other route labels. Each label is rendered once, at the expense of the first template
 * that asks for it, and a cycle is an error.
 */
import { AppError } from '@tocsin/kernel';
import type { FunctionTable } from './template.ts';
import { STRING, textOf, type CallContext, type GoFunction, type Value } from './values.ts';

/** Labels may refer to each other this deep. Each level needs much of the stack. */
const DEPTH_MAX = 50;

export function routeLabelFunctions(texts: ReadonlyMap<string, string>, data: Value): FunctionTable {
  const rendered = new Map<string, string>();
  const path: string[] = [];

  const render = (name: string, context: CallContext): string => {
    const known = rendered.get(name);
    if (known !== undefined) return known;
    if (path.includes(name)) {
      throw AppError.invalid(`route label cycle detected: ${[...path, name].join(' -> ')}`);
    }
    if (path.length >= DEPTH_MAX)
      throw new AppError('limit', `route labels are nested deeper than ${DEPTH_MAX}`);
    path.push(name);
    try {
      const source = texts.get(name) ?? '';
      const text = source.includes('{{') ? context.render({ text: source }, data) : source;
      rendered.set(name, text);
      return text;
    } finally {
      path.pop();
    }
  };
  const routeLabels: GoFunction = {
    params: [STRING],
    call: ([name], context) => render(textOf(name) ?? '', context),
  };
  return new Map([['routeLabels', routeLabels]]);
}
