/**
 * @module alertmanager-features/routing/secrets/masks
 *
 * Masks the secrets of a whole configuration, and puts them back when a client uploads the masked text.
 *
 * A mask does not say which secret it stands for, and integrations have no names. Their position is not enough: if
 * somebody deletes the first of two, the second would get its URL, and notify the wrong people. So an uploaded
 * integration is paired with a stored one by its other settings, and a mask is refused if that leaves a choice.
 */
import { encodePath } from '@tocsin/alertmanager-config';
import { append } from '@tocsin/kernel';
import { isWithin, integrationSchemas } from '@tocsin/receivers';
import { DocumentErrors, type DocNode } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import { blocksIn, type Block, type WrittenValue } from './written-settings.ts';

/** Replaces secrets with `<secret>`, and logins in other URLs with `xxxxx`, as the status page does. */
export const withMasks = (document: DocNode): DocNode =>
  withValues(
    document,
    blocksIn(document),
    () =>
      ({ mask, node }) =>
        mask === undefined ? undefined : { ...node, text: mask, isPlain: false },
  );

/**
 * Replaces the masks in `given` with the secrets of `stored`, wherever these would then be sent. Returns `given` itself
 * if it has no masks. Throws AppError `invalid` with the position of each mask that has no secret.
 */
export function withoutMasks(given: DocNode, stored: DocNode): DocNode {
  const blocks = blocksIn(given);
  const masked = blocks.filter(hasMasks);
  if (masked.length === 0) return given;
  const pairs = paired(blocks, blocksIn(stored));
  const errors = new DocumentErrors();
  const secretsFor = (block: Block): Replace => {
    const before = pairs.get(block);
    const secrets = new Map(before?.values.map((each) => [each.path, each]));
    return (value) => {
      if (!isMask(value)) return undefined;
      const secret = secrets.get(value.path);
      if (secret?.mask === value.mask) return secret?.node;
      const why = before
        ? 'no secret is stored for this setting and address'
        : 'cannot tell which stored secret it stands for; enter the secret, or change one integration at a time';
      errors.add(value.node, '', `${block.place}: ${value.path}: expected a secret, found the mask: ${why}`);
      return undefined;
    };
  };
  const filled = withValues(given, masked, secretsFor);
  errors.throwIfAny();
  return filled;
}

const isMask = ({ mask, node }: WrittenValue): boolean => node.text === mask;
const hasMasks = ({ values }: Block): boolean => values.some(isMask);

/** Clients may change the order of keys. */
const sorted = (values: readonly WrittenValue[], textOf: (value: WrittenValue) => string): string =>
  JSON.stringify(values.map((each) => `${each.path}=${textOf(each)}`).sort(compareUtf8));
const shownIn = ({ values }: Block): string => sorted(values, ({ mask, node }) => mask ?? node.text);
const recipientsIn = (block: Block): string => {
  const paths = integrationSchemas.get(block.kind.replace(/_configs$/, ''))?.destination.recipients ?? [];
  return shownIn({ ...block, values: block.values.filter(({ path }) => isWithin(paths, path)) });
};
const secretsIn = ({ values }: Block): string =>
  sorted(
    values.filter(({ mask }) => mask !== undefined),
    ({ node }) => node.text,
  );

/** Returns the stored block for each given one, as far as that is certain. */
function paired(given: readonly Block[], stored: readonly Block[]): ReadonlyMap<Block, Block> {
  const pairs = new Map<Block, Block>();
  const left = new Set(stored);
  /** Pairs the blocks that have the same key. Blocks whose key is undefined are skipped. */
  const pairBy = (keyOf: (block: Block) => string | undefined, { isInOrder = false } = {}): void => {
    const grouped = (blocks: Iterable<Block>): ReadonlyMap<string, readonly Block[]> => {
      const groups = new Map<string, Block[]>();
      for (const block of blocks) {
        const key = keyOf(block);
        if (key !== undefined) append(groups, `${block.kind}\n${key}`, block);
      }
      return groups;
    };
    const candidates = grouped(left);
    const wanting = given.filter((each) => !pairs.has(each) && (isInOrder || hasMasks(each)));
    for (const [key, group] of grouped(wanting)) {
      const olds = candidates.get(key) ?? [];
      const isCertain = isInOrder
        ? olds.length === group.length
        : olds.length >= group.length && new Set(olds.map(secretsIn)).size === 1;
      for (const [index, block] of isCertain ? group.entries() : []) {
        const old = olds[index] as Block;
        pairs.set(block, old);
        left.delete(old);
      }
    }
  };
  const [before, now] = [stored, given].map((blocks) => new Set(blocks.map(({ receiver }) => receiver)));
  const unchanged = (block: Block): string => shownIn(block) + block.receiver;
  const isRenamed = ({ receiver }: Block): boolean => before?.has(receiver) !== now?.has(receiver);
  pairBy(({ uid }) => uid || undefined, { isInOrder: true });
  pairBy(unchanged, { isInOrder: true });
  pairBy(unchanged);
  pairBy(({ receiver }) => receiver);
  pairBy((block) => recipientsIn(block) + block.receiver);
  // Nobody reorders integrations that look the same, so their order is enough if none was added or deleted.
  const looksOfLeft = ({ kind, receiver }: Block): number =>
    new Set([...left].filter((each) => each.kind === kind && each.receiver === receiver).map(shownIn)).size;
  pairBy((block) => (looksOfLeft(block) === 1 ? block.receiver : undefined), { isInOrder: true });
  pairBy((block) => (isRenamed(block) ? shownIn(block) : undefined));
  return pairs;
}

/** Returns undefined for a value that stays. */
type Replace = (value: WrittenValue) => DocNode | undefined;

/** Goes by paths, because aliases put one node in several places. */
function withValues(
  document: DocNode,
  blocks: readonly Block[],
  replaceIn: (block: Block) => Replace,
): DocNode {
  const replacements = new Map<string, DocNode | undefined>(
    blocks.flatMap((block) => {
      const replace = replaceIn(block);
      return block.values.map((value) => [`${encodePath(block.at)}.${value.path}`, replace(value)] as const);
    }),
  );
  const replaced = (node: DocNode, path: readonly string[]): DocNode => {
    if (node.kind === 'scalar') return replacements.get(encodePath(path)) ?? node;
    if (node.kind === 'list')
      return { ...node, items: node.items.map((item, index) => replaced(item, [...path, String(index)])) };
    const entries = node.entries.map((each) => ({
      ...each,
      value: replaced(each.value, [...path, each.key]),
    }));
    return { ...node, entries };
  };
  return replaced(document, []);
}
