/** What the benchmarks share: the choice of their parts, processes that end with them, and the table of results. */
import { Stage } from '../e2e/support/processes.ts';

/** Returns the values that were asked for, or all of them. Throws an error if one is unknown. */
export function chosen<T extends string>(
  option: string,
  asked: readonly string[] | undefined,
  all: readonly T[],
): T[] {
  const unknown = asked?.find((each) => !all.includes(each as T));
  if (unknown !== undefined) throw new Error(`${option} ${unknown}: expected one of ${all.join(', ')}`);
  return all.filter((each) => asked?.includes(each) ?? true);
}

const stages = new Set<Stage>();

function interrupt(): void {
  void Promise.all([...stages].map((stage) => stage.end())).finally(() => process.exit(130));
}

/**
 * Runs one part of a benchmark, and ends its processes afterwards or at Ctrl-C. If it fails, the error is printed
 * and the exit code becomes 1, but the other parts continue.
 */
export async function onStage(title: string, run: (stage: Stage) => Promise<void>): Promise<void> {
  const stage = new Stage();
  // Ctrl-C arrives twice, from the terminal and from npm, so the handler must stay.
  if (stages.size === 0) process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  stages.add(stage);
  try {
    await run(stage);
  } catch (error) {
    console.error(`${title}:`, error, stage.lastLines(5));
    process.exitCode = 1;
  } finally {
    await stage.end();
    stages.delete(stage);
    if (stages.size === 0) process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

export const shown = (value: number | undefined): string =>
  value === undefined ? '' : value.toFixed(value >= 100 || value % 1 === 0 ? 0 : 2);

/** Returns how many times larger `dividend` is, or nothing if that is unknown. */
export const ratioOf = (dividend: number | undefined, divisor: number | undefined): string =>
  dividend === undefined || divisor === undefined || divisor === 0 ? '' : shown(dividend / divisor);

export const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);

export function printHead(titles: readonly string[]): void {
  printRow(titles);
  printRow(titles.map(() => '---'));
}
