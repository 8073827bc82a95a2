/**
 * @module simulation/cells/stage
 *
 * Cells of two replicas, whose tenants go about their everyday life while a scenario causes faults and gives orders.
 * The stage writes the history for the judge, and checks the table:
 *
 * Each epoch of a tenant belongs to one cell, and tenants move when the manual says so, and only then.
 */
import type { CellProgress } from '@tocsin/api';
import type { Violation } from '../checkers/checker.ts';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';
import { TIMEOUT_MS, type DiskMode } from '../world/disk.ts';
import { TestCells } from '../world/test-cells.ts';
import type { WebAnswer, WebRequest } from '../world/virtual-http.ts';
import { Front } from './front.ts';
import { FAILOVER_MS, GROUP_INTERVAL_MS, History, REPEAT_MS_MAX, type Failure } from './history.ts';
import { configurationOf, nameOf, TenantLife, type Labelled } from './tenant-life.ts';

export interface StageOptions {
  readonly tenants: number;
  readonly cells: readonly string[];
  /** The scenario starts this cell itself. */
  readonly lateCell?: string;
}

interface Webhook {
  readonly externalURL: string;
  readonly groupLabels: { readonly alertname: string };
  readonly alerts: readonly (Labelled & { readonly status: string })[];
}

const WATCH_MS = 200;
const ORDER_MS_MAX = 120_000;

export class CellStage extends TestCells {
  readonly history: History = new History();
  readonly violations: Violation[] = [];
  readonly tenants: readonly string[];
  readonly #front: Front = new Front(this.universe, this.history);
  readonly #options: StageOptions;
  readonly #lives: readonly TenantLife[];
  /** By tenant, the cell of each epoch. */
  readonly #epochs = new Map<string, string[]>();
  readonly #movingSince = new Map<string, number>();
  #revision = -1;

  constructor(options: StageOptions, seed: number) {
    const { cells } = options;
    super([], { alertmanagers: 2 * cells.length, cells }, seed);
    this.#options = options;
    const { alertmanagers, web } = this.universe;
    this.tenants = Array.from({ length: options.tenants }, (_, index) => (index === 0 ? '' : `t${index}`));
    for (const tenant of this.tenants.slice(1)) this.files.set(tenant, configurationOf(tenant));
    for (const replica of alertmanagers)
      replica.setUp = { ...replica.setUp, configuration: configurationOf('') };
    this.#lives = this.tenants.map(
      (tenant) => new TenantLife(tenant, this.universe, this.#front, this.history),
    );
    web.serve('people', (request) => this.#receive(request));
  }

  async open(): Promise<void> {
    await this.startInTurns(
      this.universe.alertmanagers.filter(({ cell }) => cell !== this.#options.lateCell),
    );
    this.#watch();
    for (const life of this.#lives) life.start();
  }

  /** Waits for the notifications that are still due. Then exactly the replicas of its cell must run each tenant. */
  async close(): Promise<void> {
    for (const life of this.#lives) life.isCalm = true;
    await this.run(REPEAT_MS_MAX + GROUP_INTERVAL_MS);
    for (const { cell, name, running } of this.universe.alertmanagers.filter(({ isReady }) => isReady)) {
      const kept = this.tenants.filter((tenant) => running.tenants.find(tenant)?.isHosted === true);
      this.expect(
        kept.join() === this.tenantsOf(cell ?? '').join(),
        `${name} runs only the tenants of its cell`,
      );
    }
  }

  /** `what` says what should be true. */
  expect(isTrue: boolean, what: string): void {
    if (isTrue) return;
    const table = this.#options.cells
      .map((cell) => `${cell}: ${JSON.stringify(this.tenantsOf(cell))}`)
      .join(' ');
    this.violations.push({
      claim: 'one owner per epoch',
      at: this.universe.world.now,
      what: `expected: ${what}; ${table}`,
    });
  }

  async expectNoMove(during: () => Promise<void>): Promise<void> {
    const { changes } = this.history;
    const before = changes.length;
    await during();
    this.expect(changes.length === before, `nobody moves, unlike ${JSON.stringify(changes[before])}`);
  }

  cellOf(tenant: string): string | undefined {
    return this.#epochs.get(tenant)?.at(-1);
  }

  tenantsOf(cell: string): readonly string[] {
    return this.tenants.filter((tenant) => this.cellOf(tenant) === cell);
  }

  /** Lists the alerts of every tenant at one replica. */
  async listAll(replica: AlertmanagerProcess): Promise<void> {
    await this.settled(Promise.all(this.#lives.map((life) => life.list(replica))));
  }

  async stop(replica: AlertmanagerProcess): Promise<void> {
    this.#front.remove(replica);
    await this.settled(new Promise<void>((resolve) => replica.stop(resolve)));
  }

  async start(replica: AlertmanagerProcess): Promise<void> {
    replica.start();
    this.expect(
      await this.universe.world.runUntil(() => replica.isReady, 60_000),
      `${replica.name} gets ready`,
    );
  }

  /** Each of these returns the function that ends the failure. */
  kill(cell: string): () => void {
    for (const replica of this.replicasOf(cell)) replica.crash();
    return this.#fail('down', cell, () => this.replicasOf(cell).forEach((replica) => replica.start()));
  }

  pause(cell: string): () => void {
    for (const replica of this.replicasOf(cell)) replica.pause();
    return this.#fail('down', cell, () => this.replicasOf(cell).forEach((replica) => replica.resume()));
  }

  cutOff(cell: string, mode: DiskMode): () => void {
    const { modeFor } = this.universe.database;
    for (const { address } of this.replicasOf(cell)) modeFor.set(address, mode);
    // A call that is already waiting still runs into its timeout.
    return this.#fail('cut-off', cell, () => modeFor.clear(), mode === 'times-out' ? TIMEOUT_MS : 0);
  }

  /** The clock stays wrong. */
  skew(cell: string, byMs: number): void {
    for (const replica of this.replicasOf(cell)) replica.skewMs += byMs;
    this.#fail('wrong-clock', cell, () => undefined);
  }

  #fail(kind: Failure['kind'], cell: string, repair: () => void, lingersMs = 0): () => void {
    const { trace, world } = this.universe;
    const tenants = this.tenants.filter(
      (each) => kind === 'wrong-clock' || this.cellOf(each) === cell || this.#movingSince.has(each),
    );
    const failure = {
      kind,
      cell,
      tenants,
      from: world.now,
      servedAt: world.now + FAILOVER_MS,
      until: Infinity,
    };
    this.history.failures.push(failure);
    trace.add('', `FAULT cell ${cell} is ${kind}, with ${JSON.stringify(tenants)}`);
    return () => {
      trace.add('', `FAULT of cell ${cell} ends`);
      failure.until = world.now + lingersMs;
      repair();
    };
  }

  /** Resolves when the table says that the tenant is moving. */
  async beginMove(tenant: string, to: string): Promise<void> {
    await this.#ask('tenants/move', { tenant, to });
    const isMoving = await this.universe.world.runUntil(() => this.#movingSince.has(tenant), FAILOVER_MS);
    this.expect(isMoving, `"${tenant}" begins to move`);
  }

  /** Does what `tocsin tenant move` does. */
  move(tenant: string, to: string): Promise<void> {
    return this.#order('tenants/move', { tenant, to });
  }

  drain(cell: string): Promise<void> {
    return this.#order(`${cell}/drain`);
  }

  async #order(path: string, body?: object): Promise<void> {
    const { trace, world } = this.universe;
    const order = `${path} ${JSON.stringify(body ?? {})}`;
    trace.add('', `STORY ${order}`);
    let answer: string | undefined;
    for (const endAt = world.now + ORDER_MS_MAX; world.now < endAt;) {
      answer = await this.#ask(path, body);
      await this.run(1_000);
      if (answer !== undefined && (JSON.parse(answer) as CellProgress).waitingFor.length === 0) return;
    }
    this.expect(false, `${order} finishes, but the last answer is ${answer}`);
  }

  #ask(path: string, body?: object): Promise<string | undefined> {
    return this.settled(
      this.#front.ask(undefined, (each) => each.post(`/api/v2/tocsin/cells/${path}`, body)),
    );
  }

  #watch(): void {
    const { alertmanagers, trace, world } = this.universe;
    world.timers.after(WATCH_MS, () => this.#watch());
    const tables = alertmanagers.flatMap((each) => (each.state === 'up' ? each.cells.table : []));
    // Each revision is read once, from the oldest to the newest.
    for (const table of tables.toSorted((left, right) => left.revision - right.revision)) {
      if (table.revision <= this.#revision) continue;
      this.#revision = table.revision;
      for (const [tenant, { cell, epoch, movingTo }] of table.tenants) {
        const cells = this.#epochs.get(tenant) ?? [];
        this.#epochs.set(tenant, cells);
        if (epoch >= cells.length) {
          const beganAt = this.#movingSince.get(tenant) ?? world.now;
          this.history.changes.push({ at: world.now, tenant, cell, epoch, beganAt });
          this.#movingSince.delete(tenant);
          trace.add('', `STORY "${tenant}" belongs to cell ${cell} in epoch ${epoch}`);
        }
        if ((cells[epoch] ?? cell) !== cell) this.expect(false, `epoch ${epoch} of "${tenant}" has one cell`);
        cells[epoch] = cell;
        if (movingTo === undefined) this.#movingSince.delete(tenant);
        else if (!this.#movingSince.has(tenant)) this.#movingSince.set(tenant, world.now);
      }
    }
  }

  #receive({ body, path }: WebRequest): WebAnswer {
    const { alertmanagers, sink, trace, world } = this.universe;
    const { alerts, externalURL, groupLabels } = JSON.parse(body) as Webhook;
    const [, to = '', tenant = ''] = path.split('/');
    const { cell = '', name } = alertmanagers.find((each) => externalURL.endsWith(each.name)) ?? {};
    const [firing = [], resolved = []] = ['firing', 'resolved'].map((wanted) =>
      alerts.filter(({ status }) => status === wanted).map(nameOf),
    );
    this.history.messages.push({
      at: world.now,
      tenant,
      to,
      cell,
      group: groupLabels.alertname,
      firing,
      resolved,
    });
    trace.add(
      'sink',
      `<== ${name}: ${to} of "${tenant}" firing [${firing.join(' ')}] resolved [${resolved.join(' ')}]`,
    );
    return { status: 200, afterMs: sink.answerMs };
  }
}
