export { CellReporter, cellTableRoute } from './cell-report.ts';
export type { Cells } from './cells.ts';
