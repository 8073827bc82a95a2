/** Somebody who moves the default tenant between the cells `a` and `b`, as `tocsin tenant move` does. */
import type { Placement } from '@tocsin/model';
import { pick } from '../faults.ts';
import type { AlertmanagerProcess } from './alertmanager-process.ts';
import type { Universe } from './universe.ts';

const PAUSE_MS = 2_000;

interface Progress {
  readonly isDone: boolean;
  readonly follower?: string;
  readonly waitingFor: readonly string[];
  readonly edit?: string;
}

export interface Wish {
  readonly to: string;
  readonly force?: boolean;
  /** The command is interrupted when the table has this step. */
  readonly stopsAt?: 'copying' | 'leading' | undefined;
}

export class Operator {
  /** The newest placement that the operator has seen in the table or written to the file. */
  placement: Placement = { cell: 'a', version: 1 };
  /** The last answer to the current wish. */
  progress: Progress | undefined;
  readonly #universe: Universe;
  readonly #fileDelayMs: number;
  readonly #files = new Map<string, Placement>();
  #wish: Wish | undefined;

  /** Without a database the table is a file, and a change of it reaches each replica within `fileDelayMs`. */
  constructor(universe: Universe, fileDelayMs?: number) {
    this.#universe = universe;
    this.#fileDelayMs = fileDelayMs ?? 0;
    if (fileDelayMs === undefined) return;
    for (const replica of universe.alertmanagers) {
      this.#files.set(replica.name, this.placement);
      const table = { path: 'cells.yml', read: () => Promise.resolve(this.#fileOf(replica)) };
      replica.setUp = { ...replica.setUp, cell: { table } };
    }
  }

  /** Starts the command, and interrupts the one before. */
  move(wish: Wish): void {
    this.#universe.trace.add('', `STORY move ${JSON.stringify(wish)}`);
    this.#wish = wish;
    this.progress = undefined;
    void this.#step(wish);
  }

  async #step(wish: Wish): Promise<void> {
    const { alertmanagers, trace, world } = this.#universe;
    if (wish !== this.#wish || this.progress?.isDone === true) return;
    if (wish.stopsAt !== undefined && wish.stopsAt === this.placement.move?.step) return;
    const replica = pick(world.random.fork(`operator at ${world.now}`), alertmanagers);
    // A replica that dies gives no answer.
    const cancel = world.timers.after(20_000, () => void this.#step(wish));
    const answer = await replica.post('/api/v2/tocsin/cells/tenants/move', {
      tenant: '',
      to: wish.to,
      force: wish.force,
    });
    cancel();
    world.timers.after(PAUSE_MS, () => void this.#step(wish));
    if (typeof answer?.body !== 'string') return;
    trace.add('', `STORY ${replica.name} answers ${answer.body.trim()}`);
    if (answer.status !== 200) return;
    const known = replica.cells.placementOf('');
    if (known.version > this.placement.version) this.placement = known;
    // The last edit of the file may still be on its way.
    if (wish !== this.#wish || known.version < this.placement.version) return;
    this.progress = JSON.parse(answer.body) as Progress;
    if (this.progress.edit !== undefined) this.#edit(this.progress.edit);
  }

  #edit(advice: string): void {
    const { world } = this.#universe;
    const [, version, from = '', to = '', step, only] =
      /version: (\d+).*"": (?:\{from: (\w+), to: (\w+), step: (\w+)\}|(\w+))$/.exec(advice) ?? [];
    if (Number(version) <= this.placement.version) return;
    const isLeading = step === 'leading';
    const placement: Placement = {
      version: Number(version),
      cell: only ?? (isLeading ? to : from),
      ...(only === undefined && { move: { from, to, step: isLeading ? 'leading' : 'copying' } }),
    };
    this.placement = placement;
    const random = world.random.fork(`edit ${version}`);
    for (const name of this.#files.keys())
      world.timers.after(random.below(this.#fileDelayMs + 1), () => {
        if (placement.version > (this.#files.get(name)?.version ?? 0)) this.#files.set(name, placement);
      });
  }

  #fileOf({ name }: AlertmanagerProcess): string {
    const { cell, move, version } = this.#files.get(name) ?? this.placement;
    const cells: Record<string, string[]> = {};
    for (const each of this.#universe.alertmanagers) (cells[each.cell ?? ''] ??= []).push(each.address);
    return JSON.stringify({ version, cells, tenants: { '': move ?? cell } });
  }
}

/** Returns the replicas that own the default tenant. */
export const ownersIn = ({ alertmanagers }: Universe): readonly AlertmanagerProcess[] =>
  alertmanagers.filter((each) => each.state === 'up' && each.running.tenants.find('')?.role === 'owner');
