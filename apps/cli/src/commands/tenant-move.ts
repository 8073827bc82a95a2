/** `tocsin tenant move`: asks a replica for one step after the other. The replica checks whether each is safe. */
import { postTenantMove, type MoveProgress } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { parseGoDurationMs } from '@tocsin/settings';
import { onlyWord } from '../arguments.ts';
import { call } from '../call-endpoint.ts';
import { CommandFailure, outputOf, printJson, type Command } from '../command.ts';

const PAUSE_MS = 2_000;
const BAR_LENGTH = 24;
/** The three steps, and the check before them. */
const PHASES = 4;
const REASONS_SHOWN_MAX = 3;

export const tenantMove: Command = {
  words: 'NAME',
  summary: 'moves a tenant to another cell, while it keeps notifying',
  details: [
    'The new cell copies the tenant, then leads, and then the old one lets go. If the command is interrupted, both cells keep the tenant: run it again, or with --undo. The name of the default tenant is "".',
  ],
  flags: {
    to: { doc: 'the cell that is to have the tenant' },
    undo: { type: 'boolean', doc: 'return a moving tenant to the cell that it came from' },
    force: {
      type: 'boolean',
      doc: 'go on without replicas that do not answer; what only they have may be lost',
    },
    deadline: { default: '10m', doc: 'give up after this time; --timeout limits each request' },
  },
  run: async (args, deps) => {
    const tenant = onlyWord(args, 'expected the name of one tenant');
    if (args.is('undo') === (args.text('to') !== ''))
      throw AppError.invalid('expected either --to CELL or --undo');
    const deadlineMs = parseGoDurationMs(args.text('deadline')) ?? 0;
    if (deadlineMs <= 0)
      throw AppError.invalid(`--deadline ${args.text('deadline')}: expected a duration like 10m`);
    const until = deps.wall() + deadlineMs;
    const step = (wish: { to: string } | { undo: true }): Promise<MoveProgress> =>
      call(deps.client(args.text('url')), postTenantMove, {
        body: { tenant, force: args.is('force'), ...wish },
      });
    let progress = await step(args.is('undo') ? { undo: true } : { to: args.text('to') });
    const { to } = progress;
    let shown = '';
    while (!progress.isDone) {
      const lines = linesOf(progress);
      if (lines !== shown) deps.printError((shown = lines));
      if (deps.wall() >= until) throw new CommandFailure(unfinished(progress, args.text('deadline')));
      await deps.wait(PAUSE_MS);
      const last: MoveProgress = progress;
      progress = await step({ to }).catch((error: unknown) => {
        // A restart of the replica or an outage of the database only delays the move.
        if (error instanceof AppError && error.isRetryable) return { ...last, waitingFor: [error.message] };
        throw error;
      });
    }
    if (outputOf(args) === 'json') return printJson(deps, progress);
    deps.printError(`${bar(1)} done`);
    deps.print(`${tenant === '' ? 'The default tenant' : `Tenant ${tenant}`} lives in cell ${to}.`);
  },
};

function bar(share: number): string {
  const filled = Math.floor(share * BAR_LENGTH);
  return `[${'#'.repeat(filled)}${'-'.repeat(BAR_LENGTH - filled)}]`;
}

function phaseOf({ follower, leader, to }: MoveProgress): readonly [phase: number, words: string] {
  if (follower === undefined)
    return leader === to
      ? [3, 'step 3 of 3: the other cell lets go']
      : [0, `checking cells ${leader} and ${to}`];
  return leader === to
    ? [2, `step 2 of 3: cell ${to} leads, cell ${follower} follows`]
    : [1, `step 1 of 3: cell ${to} copies, cell ${leader} leads`];
}

function linesOf(progress: MoveProgress): string {
  const { confirmed, edit, replicas, waitingFor } = progress;
  const [phase, words] = phaseOf(progress);
  const share = (phase + confirmed / (replicas + 1)) / PHASES;
  const hidden = waitingFor.length - REASONS_SHOWN_MAX;
  return [
    `${bar(share)} ${words} (${confirmed} of ${replicas} replicas ready)`,
    ...waitingFor.slice(0, REASONS_SHOWN_MAX).map((reason) => `  ${reason}`),
    ...(hidden > 0 ? [`  and ${hidden} more`] : []),
    ...(edit === undefined ? [] : [`  It is safe to edit the table file now, on all replicas: ${edit}`]),
  ].join('\n');
}

function unfinished({ follower, leader, to }: MoveProgress, deadline: string): string {
  const alone =
    leader === to
      ? `Cell ${to} notifies, but not all replicas have confirmed that the other cell has let go`
      : `The tenant still lives in cell ${leader}`;
  const state =
    follower === undefined
      ? `${alone}. Run the command again to continue`
      : `Cells ${leader} and ${follower} both hold the tenant. Run the command again to continue, or with --undo`;
  return `the move did not finish within ${deadline}. ${state}. If a replica is lost for good, add --force`;
}
