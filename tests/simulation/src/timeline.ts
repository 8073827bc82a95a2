/** Formats a trace as text, with one line for each event and one column for each process. */
import type { TraceLine } from './world/trace.ts';

const COLUMN_MIN = 9;

export function timeline(lines: readonly TraceLine[], nodes: readonly string[]): string {
  const columns = [...nodes, 'sink'].map((name) => name.padEnd(COLUMN_MIN));
  const head = `${'ms'.padStart(9)}  ${columns.join(' ')}`;
  return [head, ...lines.map((line) => row(line, nodes))].join('\n');
}

/** Shows a mark in the column of the process, and the text after all columns. */
function row({ at, node, text }: TraceLine, nodes: readonly string[]): string {
  const cells = [...nodes, 'sink'].map((name) =>
    (name === node ? mark(text) : '·').padEnd(Math.max(COLUMN_MIN, name.length)),
  );
  const all = node === '' ? cells.map((cell) => '─'.repeat(cell.length)) : cells;
  return `${String(Math.round(at)).padStart(9)}  ${all.join(' ')} ${text}`;
}

const MARKS: readonly (readonly [RegExp, string])[] = [
  [/^DELIVERED/, 'SENT'],
  [/^attempt/, 'try'],
  [/^flush/, 'flush'],
  [/^quiet/, 'quiet'],
  [/^waited/, 'turn'],
  [/^gave up/, 'GAVE UP'],
  [/^<==/, 'GOT'],
  [/^(CRASH|PAUSE|STALL|stop|start|resume|ended)/, '###'],
  [/^(WARN|ERROR)/, '!'],
];
const mark = (text: string): string => MARKS.find(([pattern]) => pattern.test(text))?.[1] ?? '*';
