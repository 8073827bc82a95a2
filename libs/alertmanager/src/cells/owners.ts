/**
 * @module alertmanager/cells/owners
 *
 * Calls to the cell that holds a tenant. Call and answer both carry the placement of the tenant, so the side with the
 * older table learns the newer one. A cell that does not hold the tenant never passes a call on. It refuses, and the
 * caller tries the right cell.
 */
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { AppError, messageOf } from '@tocsin/kernel';
import { cellsOf, type Placement, type Tenant } from '@tocsin/model';
import { mayHaveArrived, type CellMessage, type CellMethod, type CellReplica } from './cell-links.ts';
import { cellMetrics } from './cell-metrics.ts';
import type { Cells } from './cells.ts';

interface Placed<T> {
  readonly placement: Placement;
  /** An answer lacks this if the cell does not hold the tenant. */
  readonly value?: T;
}

export type OwnerMethod<Input, Output> = CellMethod<
  Required<Placed<Input>> & { readonly tenant: Tenant },
  Placed<Output>
>;

export class Owners {
  readonly #cells: Cells;
  readonly #core: AlertmanagerCore;

  constructor(cells: Cells, core: AlertmanagerCore) {
    this.#cells = cells;
    this.#core = core;
  }

  /** The handler only runs if this replica runs the tenant as an owner. */
  answer<Input, Output>(
    method: OwnerMethod<Input, Output>,
    handler: (tenant: Tenant, input: Input, body: Uint8Array) => Promise<CellMessage<Output>>,
  ): void {
    const cells = this.#cells;
    cells.links.answer(method, async ({ placement, tenant, value }, body) => {
      cells.learn(tenant, placement);
      if (cells.holds(tenant)) await this.#core.tenants.settle(tenant);
      if (!cells.holds(tenant)) return { value: { placement: cells.placementOf(tenant) } };
      const answer = await handler(tenant, value, body);
      return { ...answer, value: { placement: cells.placementOf(tenant), value: answer.value } };
    });
  }

  /**
   * Gives something to every replica of every cell that holds the tenant, as senders of alerts do. `locally` runs if
   * this cell is one of them. Resolves with the first answer of the leading cell, or else of the other one. Rejects with
   * AppError if no cell has taken it.
   */
  async toAll<Input, Output>(
    tenant: Tenant,
    method: OwnerMethod<Input, Output>,
    message: CellMessage<Input>,
    locally: () => Promise<CellMessage<Output>>,
  ): Promise<CellMessage<Output>> {
    const cells = this.#cells;
    const toCell = async (cell: string): Promise<CellMessage<Output>> => {
      if (cell === cells.name) return this.#core.tenants.settle(tenant).then(locally);
      const replicas = await cells.links.findReplicasOf(cell);
      const placed = this.#placed(tenant, message);
      const calls = replicas.map(async (replica) => this.#opened(tenant, await replica.call(method, placed)));
      const first = Promise.any(calls).catch(({ errors }: AggregateError) => {
        throw errors[0] ?? new AppError('unavailable', 'none of its replicas is known');
      });
      return this.#counted(cell, first);
    };
    const results = new Map<string, Promise<CellMessage<Output>>>();
    // The answers of the first round may name further cells.
    for (let round = 0; round < 2; round++) {
      for (const cell of cellsOf(cells.placementOf(tenant)))
        if (!results.has(cell)) results.set(cell, toCell(cell));
      await Promise.allSettled(results.values());
    }
    const [first, ...others] = [...results.values()] as [Promise<CellMessage<Output>>];
    return others.reduce((answer, other) => answer.catch(() => other), first);
  }

  /**
   * Calls one replica of the cell that leads. Resolves with undefined if this replica is to answer, because it holds
   * the tenant, and its cell leads or the leading one is unreachable. Rejects with AppError.
   */
  async toOne<Input, Output>(
    tenant: Tenant,
    method: OwnerMethod<Input, Output>,
    message: CellMessage<Input>,
    options: { readonly deadlineMs: number; readonly isRepeatable: boolean },
  ): Promise<(CellMessage<Output> & { readonly replica: CellReplica }) | undefined> {
    const cells = this.#cells;
    const tried = new Set<string>();
    let failure: unknown;
    for (;;) {
      const cell = cellsOf(cells.placementOf(tenant)).find((each) => !tried.has(each));
      if (cell === undefined) throw failure;
      if (cell === cells.name) return undefined;
      tried.add(cell);
      try {
        const call = cells.links.callAny(cell, method, this.#placed(tenant, message), options);
        return await this.#counted(
          cell,
          call.then((answer) => ({ ...this.#opened(tenant, answer), replica: answer.replica })),
        );
      } catch (error) {
        if (!options.isRepeatable && error instanceof AppError && mayHaveArrived(error.cause))
          throw new AppError(
            'deadline',
            `cell ${cell} did not answer (${messageOf(error.cause)}), so it is unknown whether the change was made; check before you repeat it`,
            { facts: { isOutcomeUnknown: true } },
          );
        failure = error;
      }
    }
  }

  #placed<T>(tenant: Tenant, message: CellMessage<T>): CellMessage<Required<Placed<T>> & { tenant: Tenant }> {
    return {
      ...message,
      value: { tenant, placement: this.#cells.placementOf(tenant), value: message.value },
    };
  }

  #opened<T>(
    tenant: Tenant,
    { body, value: { placement, value } }: Required<CellMessage<Placed<T>>>,
  ): CellMessage<T> {
    this.#cells.learn(tenant, placement);
    if (value === undefined)
      throw new AppError('unavailable', `its table has the tenant in cell ${placement.cell}`);
    return { value, body };
  }

  async #counted<T>(cell: string, call: Promise<T>): Promise<T> {
    const { meter } = this.#core.parts;
    try {
      const answer = await call;
      meter.add(cellMetrics.forwards, 1, { cell, outcome: 'answered' });
      return answer;
    } catch (error) {
      meter.add(cellMetrics.forwards, 1, { cell, outcome: 'failed' });
      const code = error instanceof AppError && error.code === 'deadline' ? 'deadline' : 'unavailable';
      throw new AppError(
        code,
        `the tenant lives in cell ${cell}, which cannot be reached: ${messageOf(error)}`,
        { cause: error },
      );
    }
  }
}
