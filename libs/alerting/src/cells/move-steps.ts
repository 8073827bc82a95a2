/**
 * @module alerting/cells/move-steps
 *
 * Decides which placement follows in the move of a tenant, and whether the reports of the replicas allow it.
 *
 *   in A  →  copying (A leads)  →  leading (B leads)  →  in B
 *   in A  ←  copying (A leads)  ←  leading (B leads)
 *
 * Each arrow is one change of the table, and nothing else remembers a move. So it can be continued or undone from any
 * placement, by anybody. Both cells hold the tenant in the two placements in the middle. A step out of them needs
 * evidence that the cell which keeps the tenant has everything.
 *
 * Why: docs/adr/0183-steps-of-a-move-need-evidence.md
 */
import { AppError } from '@tocsin/kernel';
import type { Placement } from '@tocsin/model';

/** A copy that is older than this is no evidence. Replicas compare their state every few seconds. */
const COPY_AGE_MAX_MS = 30_000;

/** The last comparison with a replica of another cell, and the fetch of all that differed. */
export interface CopyReport {
  readonly replica: string;
  /** The copy contains what that replica had this long ago. */
  readonly ageMs: number;
  /** The number of alerts and entries that could not be copied. */
  readonly lacking: number;
}

export interface Membership {
  /** The name of the replica in its cluster. */
  readonly replica: string;
  /** The replicas of its cell that it considers present. */
  readonly members: readonly string[];
}

/** What one replica says about a tenant. */
export interface MoveReport extends Membership {
  /** The name that people know, if `replica` is a generated ID. */
  readonly displayName?: string | undefined;
  /** The version of the placement in its own copy of the table, which it would use after a restart. */
  readonly version: number;
  /** A replica is `starting` until it has restored the tenant and met its peers. */
  readonly state: 'absent' | 'starting' | 'running';
  readonly configurationHash: number;
  readonly copies: readonly CopyReport[];
  /** The other cells that hold the tenant, or that did when they last answered. */
  readonly others: readonly { readonly cell: string; readonly isAnswering: boolean }[];
}

export interface CellReports {
  readonly cell: string;
  readonly reports: readonly MoveReport[];
  /** The addresses that gave no answer, each with the reason. */
  readonly silent: readonly string[];
}

/** Returns the present members that are not among the answers. */
function unheardMembers(answers: readonly Membership[]): readonly string[] {
  const heard = new Set(answers.map(({ replica }) => replica));
  return [...new Set(answers.flatMap(({ members }) => members))].filter((name) => !heard.has(name));
}

/** Whether the answers speak for a whole cell. */
export const isWholeCell = (answers: readonly Membership[]): boolean =>
  answers.length > 0 && unheardMembers(answers).length === 0;

/**
 * Returns the next placement on the way to the cell `to`, or undefined if the tenant is only there. Throws AppError
 * `conflict` if it is moving between two other cells.
 */
export function nextPlacement({ cell, move, version: last }: Placement, to: string): Placement | undefined {
  const version = last + 1;
  if (move === undefined)
    return cell === to ? undefined : { cell, move: { from: cell, to, step: 'copying' }, version };
  if (to !== move.from && to !== move.to)
    throw new AppError(
      'conflict',
      `the tenant is moving from cell ${move.from} to cell ${move.to}; finish or undo that before you move it to ${to}`,
    );
  if (cell === to) return { cell, version };
  return { cell: to, move: { ...move, step: to === move.to ? 'leading' : 'copying' }, version };
}

interface Evidence {
  readonly placement: Placement;
  /** The cell that is to keep the tenant. */
  readonly keeping: CellReports;
  /** The cell that is to let go. It is undefined if the table no longer names one. */
  readonly leaving: CellReports | undefined;
  /** Replicas that do not answer count as lost. */
  readonly isForced: boolean;
}

interface Verdict {
  /** What must happen before the next step, or before the move is over. */
  readonly waitingFor: readonly string[];
  /** The number of replicas that are ready for it. */
  readonly confirmed: number;
  readonly replicas: number;
}

export function judgeMove(evidence: Evidence): Verdict {
  const { placement, keeping, leaving, isForced } = evidence;
  // Both cells keep the tenant in this step, and it must be possible while the new cell is broken.
  if (placement.move?.step === 'leading' && placement.move.from === keeping.cell) {
    const isRunning = keeping.reports.some(({ state }) => state === 'running');
    const waitingFor = isRunning ? [] : [`no replica of cell ${keeping.cell} runs the tenant`];
    return { waitingFor, confirmed: Number(isRunning), replicas: 1 };
  }
  const results = (leaving === undefined ? [keeping] : [keeping, leaving]).flatMap((each) => {
    const isKeeping = each === keeping;
    const unheard = each.silent.length > 0 ? each.silent : unheardMembers(each.reports);
    const silent = isForced && (each.reports.length > 0 || !isKeeping) ? [] : unheard;
    const isEmpty = each.reports.length + unheard.length === 0 && (isKeeping || !isForced);
    return [
      ...(isEmpty ? [`cell ${each.cell} has no replicas`] : []),
      ...silent.map((name) => `cell ${each.cell}: no answer from ${name}`),
      ...each.reports.map((report) => {
        const obstacle = outdated(report, placement) ?? (isKeeping ? lacks(report, evidence) : undefined);
        return obstacle && `cell ${each.cell}: ${nameOf(report)} ${obstacle}`;
      }),
    ];
  });
  const waitingFor = results.filter((each) => each !== undefined);
  return { waitingFor, confirmed: results.length - waitingFor.length, replicas: results.length };
}

const nameOf = ({ displayName, replica }: MoveReport): string => displayName || replica;

const outdated = ({ version }: MoveReport, placement: Placement): string | undefined =>
  version === placement.version
    ? undefined
    : `has version ${version} of the placement in its table, not ${placement.version}`;

function lacks(report: MoveReport, { placement, keeping, leaving, isForced }: Evidence): string | undefined {
  const { cell, move } = placement;
  if (move === undefined && cell !== keeping.cell) return undefined;
  if (report.state === 'absent') return 'has not loaded the tenant; if this lasts, see its log';
  if (report.state === 'starting') return 'is still starting';
  if (move === undefined) {
    const other = report.others.find(({ isAnswering }) => isAnswering || !isForced);
    return other && `waits for cell ${other.cell} to let go`;
  }
  for (const source of leaving?.reports ?? []) {
    if (source.state === 'absent') continue;
    const copy = report.copies.find(({ replica }) => replica === source.replica);
    if (copy === undefined || copy.ageMs > COPY_AGE_MAX_MS) return `is still copying from ${nameOf(source)}`;
    if (copy.lacking > 0)
      return `lacks ${copy.lacking} alerts or entries of ${nameOf(source)}; if this lasts, check its limits and memory`;
    if (keeping.cell === move.to && source.configurationHash !== report.configurationHash)
      return `has another routing than ${nameOf(source)}`;
  }
  // A cell whose replicas have all failed to load the tenant still has its state on their disks.
  const isUnloaded = leaving?.silent.length === 0 && leaving.reports.every(({ state }) => state === 'absent');
  return isUnloaded && keeping.cell === move.to && !isForced
    ? `has nothing to copy, because no replica of cell ${move.from} runs the tenant`
    : undefined;
}
