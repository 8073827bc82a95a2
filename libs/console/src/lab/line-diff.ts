/** Compares two texts line by line. */
interface DiffLine {
  readonly sign: '+' | '-' | ' ' | '…';
  readonly text: string;
}

const CONTEXT = 2;
/** If the changed parts are too long to compare all their lines, one is shown as removed and the other as added. */
const COMPARISONS_MAX = 2_000_000;

const linesOf = (text: string): readonly string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));

/** Returns the changed lines with their neighbours. A line with the sign `…` stands for those between them. */
export function lineDiff(beforeText: string, afterText: string): readonly DiffLine[] {
  const [before, after] = [linesOf(beforeText), linesOf(afterText)];
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const same = (text: string): DiffLine => ({ sign: ' ', text });
  const all = [
    ...before.slice(0, head).map(same),
    ...changesOf(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    ...before.slice(before.length - tail).map(same),
  ];
  const isShown = (index: number): boolean =>
    all.slice(Math.max(0, index - CONTEXT), index + CONTEXT + 1).some(({ sign }) => sign !== ' ');
  if (all.every(({ sign }) => sign === ' ')) return [];
  return all.flatMap((line, index): readonly DiffLine[] => {
    if (isShown(index)) return [line];
    return index === 0 || isShown(index - 1) ? [{ sign: '…', text: '' }] : [];
  });
}

/** Keeps the longest common subsequence. */
function changesOf(before: readonly string[], after: readonly string[]): readonly DiffLine[] {
  const width = after.length + 1;
  const lengths = new Uint16Array(
    before.length * after.length > COMPARISONS_MAX ? 0 : (before.length + 1) * width,
  );
  const common = (left: number, right: number): number => lengths[left * width + right] ?? 0;
  for (let left = lengths.length === 0 ? -1 : before.length - 1; left >= 0; left--)
    for (let right = after.length - 1; right >= 0; right--)
      lengths[left * width + right] =
        before[left] === after[right]
          ? common(left + 1, right + 1) + 1
          : Math.max(common(left + 1, right), common(left, right + 1));
  const lines: DiffLine[] = [];
  for (let [left, right] = [0, 0]; left < before.length || right < after.length;) {
    const [old, text = ''] = [before[left], after[right]];
    if (old !== undefined && old === after[right]) {
      lines.push({ sign: ' ', text });
      left++;
      right++;
    } else if (
      old !== undefined &&
      (right === after.length || common(left + 1, right) >= common(left, right + 1))
    ) {
      lines.push({ sign: '-', text: old });
      left++;
    } else {
      lines.push({ sign: '+', text });
      right++;
    }
  }
  return lines;
}
