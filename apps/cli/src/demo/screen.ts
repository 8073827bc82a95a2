/** Renders the live view of the demo. All that matters fits into 80 columns and 24 rows. */
import type { Message, Outcome, Tally } from './tally.ts';

interface Status {
  readonly text: string;
  readonly isGood: boolean;
}

export interface ScreenState {
  readonly consoleUrl: string;
  readonly shop: readonly Status[];
  readonly cluster: readonly Status[];
  readonly messages: readonly Message[];
  readonly tally: Tally;
  readonly isCountingLosses: boolean;
  /** Says what happened last, and what to expect. */
  readonly notice: string;
  /** The errors in the user's own files. */
  readonly errors: readonly string[];
  readonly help: readonly string[];
}

const COLOURS = { plain: 0, bold: 1, red: 31, green: 32, yellow: 33, cyan: 36 } as const;
type Part = readonly [colour: keyof typeof COLOURS, text: string];

const ERROR_ROWS_MAX = 4;

export function screenText(state: ScreenState, columns: number, rows: number): string {
  const { tally } = state;
  const statuses = (title: string, all: readonly Status[]): readonly Part[] => [
    ['plain', title.padEnd(7)],
    ...all.map(({ text, isGood }): Part => [isGood ? 'green' : 'red', `  ${text}`]),
  ];
  const paragraph = (colour: Part[0], text: string): Part[][] =>
    wrap(text, columns).map((line) => [[colour, line]]);
  const head: readonly (readonly Part[])[] = [
    [['bold', `Tocsin watches a made-up shop. Open ${state.consoleUrl}`]],
    statuses('Shop', state.shop),
    statuses('Tocsin', state.cluster),
    [],
    [[tally.duplicates.length + lostLines(tally).length > 0 ? 'red' : 'bold', countsLine(state)]],
  ];
  const errors = state.errors.flatMap((text) => paragraph('red', text)).slice(0, ERROR_ROWS_MAX);
  const tail = [
    ...lostLines(tally)
      .slice(-2)
      .map((line): Part[] => [['red', line]]),
    [],
    ...errors,
    ...paragraph('cyan', state.notice),
    [],
    ...state.help.flatMap((line) => paragraph('plain', line)),
  ];
  const free = Math.max(1, rows - head.length - tail.length);
  const messages = state.messages.slice(-free).map((message): Part[] => {
    const isBad = message.isRefused || tally.duplicates.includes(message);
    return [[isBad ? 'red' : message.firing > 0 ? 'yellow' : 'green', messageLine(message, tally)]];
  });
  const blank = Array.from({ length: free - messages.length }, () => []);
  return [...head, ...messages, ...blank, ...tail]
    .slice(0, rows)
    .map((parts) => paint(parts, columns))
    .join('\n');
}

export function countsLine({ tally, isCountingLosses }: ScreenState): string {
  const count = (outcome: Outcome): number => tally.missing.filter((each) => each.outcome === outcome).length;
  const plural = (number: number, word: string): string => `${number} ${word}${number === 1 ? '' : 's'}`;
  const outcomes = (['lost', 'waiting', 'refused', 'late'] as const)
    .filter((outcome) => outcome === 'lost' || count(outcome) > 0)
    .map((outcome) => `${count(outcome)} ${outcome}`);
  return [
    plural(tally.messages, 'message'),
    plural(tally.duplicates.length, 'duplicate'),
    ...(isCountingLosses ? outcomes : ['losses are not counted with your own routing']),
  ].join(', ');
}

export const lostLines = ({ missing }: Tally): readonly string[] =>
  missing
    .filter(({ outcome }) => outcome === 'lost')
    .map(({ expectation }) => `LOST: a message to ${expectation.receiver} about ${expectation.problem}`);

export function messageLine(message: Message, { duplicates }: Tally): string {
  const { atMs, receiver, firing, problem, isRefused, kind } = message;
  const mark = isRefused ? 'REFUSED' : duplicates.includes(message) ? 'DUPLICATE' : kind;
  const cells = [
    new Date(atMs).toTimeString().slice(0, 8),
    receiver.padEnd(13),
    firing === 0 ? 'resolved' : 'firing  ',
    firing > 1 ? `${problem} (${firing})` : problem,
    mark,
  ];
  return printable(cells.join('  ').trimEnd());
}

/** Labels and error messages could otherwise control the terminal. */
const printable = (text: string): string => text.replaceAll(/\p{Cc}/gu, ' ');

const wrap = (text: string, columns: number): readonly string[] =>
  printable(text)
    .match(new RegExp(`\\S.{0,${columns - 1}}(?= |$)|\\S{${columns}}`, 'g'))
    ?.map((line) => line.trimEnd()) ?? [];

function paint(parts: readonly Part[], columns: number): string {
  let left = columns;
  const painted = parts.map(([colour, text]) => {
    const shown = text.slice(0, left);
    left -= shown.length;
    return `\u001b[${COLOURS[colour]}m${shown}\u001b[0m`;
  });
  return painted.join('');
}
