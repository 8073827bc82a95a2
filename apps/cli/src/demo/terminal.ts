/** The keyboard and the screen of the demo. Without a terminal, keys come from standard input and lines are printed. */
import { countsLine, lostLines, messageLine, screenText, type ScreenState } from './screen.ts';

const CTRL_C = '\u0003';
/** These switch to the alternate screen and hide the cursor, and back. */
const ENTER = '\u001b[?1049h\u001b[?25l';
const LEAVE = '\u001b[?25h\u001b[?1049l';

export class Terminal {
  /** Resolves when the user wants the demo to end. */
  readonly stopped: Promise<void>;
  #stop = (): void => undefined;
  #isStopped = false;
  #isDrawing = false;
  #frame = '';
  #printedMessages = 0;
  #printedLines: readonly string[] = [];

  constructor() {
    this.stopped = new Promise((resolve) => {
      this.#stop = () => {
        this.#isStopped = true;
        resolve();
      };
    });
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, this.#stop);
    // Writing fails when the terminal or the pipe is closed. The cluster must still stop in order.
    process.stdout.removeAllListeners('error').on('error', this.#stop);
    process.stdout.on('resize', () => (this.#frame = ''));
    process.once('exit', () => this.close());
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  print(line: string): void {
    if (!this.#isDrawing) process.stdout.write(`${line}\n`);
  }

  open(onKey: (key: string) => void): void {
    process.stdin.on('error', () => undefined);
    if (process.stdin.isTTY) process.stdin.setRawMode(true);
    process.stdin.setEncoding('utf8').on('data', (text: string) => {
      // Arrow and function keys send sequences that contain letters.
      for (const key of text.replaceAll(/\u001b(?:\[[\d;]*|O)?./g, '')) {
        if (key === CTRL_C || key === 'q') this.#stop();
        else if (!this.#isStopped) onKey(key);
      }
    });
    this.#isDrawing = process.stdout.isTTY && process.env['TERM'] !== 'dumb';
    if (this.#isDrawing) process.stdout.write(ENTER);
  }

  show(state: ScreenState): void {
    if (this.#isDrawing) {
      const frame = screenText(state, process.stdout.columns || 80, process.stdout.rows || 24);
      // An unchanged screen is left alone, so that people can select text on it.
      if (frame !== this.#frame)
        process.stdout.write(`\u001b[H\u001b[2K${frame.replaceAll('\n', '\n\u001b[2K')}`);
      this.#frame = frame;
      return;
    }
    for (const message of state.messages.slice(this.#printedMessages))
      this.print(messageLine(message, state.tally));
    this.#printedMessages = state.messages.length;
    const lines = [...state.help, ...state.errors, ...lostLines(state.tally), countsLine(state)];
    for (const line of lines) if (!this.#printedLines.includes(line)) this.print(line);
    this.#printedLines = lines;
  }

  close(): void {
    if (this.#isDrawing) process.stdout.write(LEAVE);
    this.#isDrawing = false;
    if (process.stdin.isRaw && !process.stdin.destroyed) process.stdin.setRawMode(false);
    process.stdin.destroy();
  }
}
