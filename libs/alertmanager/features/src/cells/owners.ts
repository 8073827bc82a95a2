/**
 * @module alertmanager-features/cells/owners
 *
 * Calls to the cell that owns a tenant. A cell that does not own it never passes a call on. It refuses, and the caller
 * reads the table again.
 */
import type { Meter } from '@tocsin/kernel';
import { AppError, messageOf } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { mayHaveArrived, type CellMessage, type CellMethod, type CellReplica } from './cell-links.ts';
import { cellMetrics } from './cell-metrics.ts';
import type { Cells } from './cells.ts';

interface ForTenant<T> {
  readonly tenant: Tenant;
  /** A replica whose table has an older epoch reads the table before it answers. */
  readonly epoch: number;
  readonly value: T;
}

export type OwnerMethod<Input, Output> = CellMethod<ForTenant<Input>, Output>;

/** One way to handle a request, wherever its tenant runs. */
interface Ways<T> {
  readonly here: () => Promise<T>;
  readonly inCell: (cell: string) => Promise<T>;
  /** Whether it does no harm if two cells carry out the request. */
  readonly isRepeatable: boolean;
}

export class Owners {
  readonly #cells: Cells;
  readonly #meter: Meter;

  constructor(cells: Cells, meter: Meter) {
    this.#cells = cells;
    this.#meter = meter;
    meter.declare(cellMetrics);
  }

  /** The handler only runs if this replica runs the tenant. */
  answer<Input, Output>(
    method: OwnerMethod<Input, Output>,
    handler: (tenant: Tenant, input: Input, body: Uint8Array) => Promise<CellMessage<Output>>,
  ): void {
    const cells = this.#cells;
    cells.links.answer(method, async ({ epoch, tenant, value }, body) => {
      if ((cells.placementOf(tenant)?.epoch ?? 0) < epoch) await cells.catchUp();
      const owner = await cells.ownerOf(tenant);
      if (owner !== cells.name)
        throw new AppError('unavailable', `its table has the tenant in cell ${owner}`);
      return cells.own.during(tenant, handler(tenant, value, body));
    });
  }

  /** Rejects with AppError: `deadline` if a change may have been made, and otherwise `unavailable`, or that of `here`. */
  async handle<T>(tenant: Tenant, { here, inCell, isRepeatable }: Ways<T>): Promise<T> {
    const cells = this.#cells;
    for (let attempt = 1; ; attempt++) {
      const cell = await cells.ownerOf(tenant);
      if (cell === cells.name) return cells.own.during(tenant, here());
      // The owner does not see this pause, and would take an outdated alert for a new one.
      if (cells.links.hasUnreadRequests)
        throw new AppError(
          'unavailable',
          `the tenant lives in cell ${cell}, and this replica has just been paused`,
        );
      try {
        const answer = await inCell(cell);
        this.#meter.add(cellMetrics.forwards, 1, { cell, outcome: 'answered' });
        return answer;
      } catch (error) {
        this.#meter.add(cellMetrics.forwards, 1, { cell, outcome: 'failed' });
        if (!isRepeatable && mayHaveArrived(error))
          throw new AppError(
            'deadline',
            `cell ${cell} did not answer (${messageOf(error)}), so it is unknown whether the change was made; check before you repeat it`,
            { facts: { isOutcomeUnknown: true } },
          );
        // The tenant may have left that cell since the table was read.
        await cells.catchUp();
        if (attempt === 1 && cells.placementOf(tenant)?.cell !== cell) continue;
        throw new AppError(
          'unavailable',
          `the tenant lives in cell ${cell}, which does not answer (${messageOf(error)}); if that cell is down, another one takes the tenant within a minute`,
          { cause: error },
        );
      }
    }
  }

  /** Gives something to every replica of the cell, as senders of alerts do. Resolves with the first answer. */
  toAll<Input, Output>(
    cell: string,
    tenant: Tenant,
    method: OwnerMethod<Input, Output>,
    message: CellMessage<Input>,
  ): Promise<CellMessage<Output>> {
    const sent = this.#forTenant(tenant, message);
    const calls = this.#cells.links.replicasOf(cell).map((replica) => replica.call(method, sent));
    return Promise.any(calls).catch(({ errors }: AggregateError) => {
      throw errors[0] ?? new AppError('unavailable', 'none of its replicas is known');
    });
  }

  toOne<Input, Output>(
    cell: string,
    tenant: Tenant,
    method: OwnerMethod<Input, Output>,
    message: CellMessage<Input>,
    options: { readonly deadlineMs: number; readonly isRepeatable: boolean },
  ): Promise<CellMessage<Output> & { readonly replica: CellReplica }> {
    return this.#cells.links.callAny(cell, method, this.#forTenant(tenant, message), options);
  }

  #forTenant<T>(tenant: Tenant, { value, ...message }: CellMessage<T>): CellMessage<ForTenant<T>> {
    return { value: { tenant, epoch: this.#cells.placementOf(tenant)?.epoch ?? 0, value }, ...message };
  }
}
