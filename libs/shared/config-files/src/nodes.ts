/** Creates parts of a document. Each has the position in the file that it comes from. */
import type { DocMap, DocNode, DocScalar, Position } from '@tocsin/settings';

const placeOf = ({ column, file, line }: Position): Position =>
  file === undefined ? { line, column } : { line, column, file };

export const scalarAt = (at: Position, value: string | number | boolean): DocScalar => ({
  kind: 'scalar',
  text: String(value),
  isPlain: typeof value !== 'string',
  ...placeOf(at),
});

export const listAt = (at: Position, items: readonly DocNode[]): DocNode => ({
  kind: 'list',
  items,
  ...placeOf(at),
});

/** Skips undefined values. */
export const mapAt = (
  at: Position,
  entries: readonly (readonly [key: string, value: DocNode | undefined])[],
): DocMap => ({
  kind: 'map',
  entries: entries.flatMap(([key, value]) => (value === undefined ? [] : [{ key, value, ...placeOf(at) }])),
  ...placeOf(at),
});

/** Returns a map with these entries in place of those with the same keys. Undefined values are skipped. */
export const withEntries = (
  node: DocNode,
  entries: readonly (readonly [key: string, value: DocNode | undefined])[],
): DocMap => {
  const replaced = new Set(entries.map(([key]) => key));
  const kept = node.kind === 'map' ? node.entries.filter(({ key }) => !replaced.has(key)) : [];
  return mapAt(node, [...kept.map(({ key, value }) => [key, value] as const), ...entries]);
};

export const entryOf = (node: DocNode | undefined, key: string): DocNode | undefined =>
  node?.kind === 'map' ? node.entries.find((entry) => entry.key === key)?.value : undefined;

export const itemsOf = (node: DocNode | undefined): readonly DocNode[] =>
  node?.kind === 'list' ? node.items : [];
export const textOf = (node: DocNode | undefined): string => (node?.kind === 'scalar' ? node.text : '');
export const nameOf = (node: DocNode): string => textOf(entryOf(node, 'name'));

export const textsAt = (at: Position, texts: readonly string[]): DocNode =>
  listAt(
    at,
    texts.map((text) => scalarAt(at, text)),
  );
