/**
 * @module alertmanager/cells/move/bridge
 *
 * Connects a replica with the other cell that holds one of its tenants. Gossip cannot do that, because a cell must not
 * get the state of all tenants of another one. So each replica compares the tenant with every replica over there about
 * once a second, and fetches what it lacks. Both cells do the same. The leader only has the earlier turns and the
 * timers that count; nothing that could lose or duplicate a notification depends on who leads.
 *
 * Invariants
 *  - A cell is a partner from the moment the table or a message of that cell says so, until it says that it has let go.
 *  - No group is reported as resolved without a current copy from each partner, which may have a further alert of it.
 *  - A replica whose cell has left the placement keeps working as a follower. It lets go when the whole other cell has
 *    copied what it had after its last notification.
 *
 * Why: docs/adr/0182-a-bridge-between-two-cells.md
 */
import { isWholeCell, type CopyReport, type Membership, type MoveReport } from '@tocsin/alerting';
import type { OtherCell, TenantAlertmanager } from '@tocsin/alertmanager-core';
import { inBackground, type Cancel, type MonoMs, type Timers } from '@tocsin/kernel';
import { cellsOf, type Placement } from '@tocsin/model';
import type { CellReplica } from '../cell-links.ts';
import { CopiedState } from './copied-state.ts';
import {
  asking,
  isAnswer,
  type Ask,
  type BridgeAnswer,
  type BridgeRequest,
  type Calls,
  type Input,
  type Output,
  type Part,
} from './link.ts';
import { SharedLeases } from './shared-leases.ts';
import { answerEnds, askForEnds } from './timeouts.ts';

const TICK_MS = 1_000;
const ANSWER_MS = 5_000;
const KEYS_AT_ONCE = 1_000;
const TIMERS_EVERY_MS = 10_000;
/** A replica that does not answer is asked less and less often, but at least at this interval. */
const PAUSE_MAX_MS = 5_000;
/** A partner that has left the placement and says nothing for this long is considered lost. */
const SILENT_PARTNER_MS = 5 * 60_000;
const SLOW_HANDOVER_MS = 60_000;

interface BridgeDeps {
  /** The name of this cell. */
  readonly cell: string;
  /** These contain the errors of the feature. */
  readonly timers: Timers;
  /** The newest placement that this replica knows. */
  readonly placement: () => Placement;
  readonly learn: (placement: Placement) => void;
  readonly replicasOf: (cell: string) => readonly CellReplica[];
  readonly membership: () => Membership;
  /** Called when the other cell has everything, so that the tenant may be unloaded. */
  readonly onHandedOver: () => void;
}

/** A replica of a partner. */
interface Source {
  status: 'unknown' | 'silent' | 'absent' | 'holding';
  membership: Membership | undefined;
  isCopying: boolean;
  nextAt: MonoMs;
  failures: number;
  timersAt: MonoMs;
  copy: { readonly at: MonoMs; readonly lacking: number } | undefined;
}

interface Partner {
  heardAt: MonoMs;
  /** By address. */
  sources: ReadonlyMap<string, Source>;
}

export class Bridge implements OtherCell {
  readonly leases: SharedLeases;
  /** This is true until the tenant was handed over. */
  isHolding = true;
  /** Whether the restored alerts have joined their groups. */
  isRunning = false;
  readonly #tenant: TenantAlertmanager;
  readonly #deps: BridgeDeps;
  readonly #state: CopiedState;
  readonly #ask: Ask;
  readonly #partners = new Map<string, Partner>();
  #placement: Placement;
  #leavingSince: MonoMs | undefined;
  #hasWarned = false;
  #isAskingForEnds = false;
  #isHandingOver = false;
  #isStopped = false;
  #cancelTick: Cancel | undefined;

  constructor(tenant: TenantAlertmanager, deps: BridgeDeps) {
    const { cell } = deps;
    this.#tenant = tenant;
    this.#deps = deps;
    this.#placement = deps.placement();
    this.#state = new CopiedState(tenant);
    this.#ask = asking(
      () => ({
        tenant: tenant.tenant,
        cell,
        placement: deps.placement(),
        time: tenant.changeClock.changeTime(),
      }),
      ({ placement, time }) => {
        if (time !== undefined) tenant.changeClock.followTime(time);
        deps.learn(placement);
      },
    );
    this.leases = new SharedLeases({
      tenant,
      cell,
      timers: deps.timers,
      state: this.#state,
      // The claim comes right before each decision, so it notices a partition earlier than the comparisons do.
      ask: async (replica, ...call) => {
        const answer = await this.#ask(replica, ...call);
        for (const { sources } of this.#partners.values()) {
          const source = sources.get(replica.address);
          if (source !== undefined && !isAnswer(answer)) source.copy = undefined;
        }
        return answer;
      },
      isShared: () => this.#partners.size > 0,
      replicas: () =>
        [...this.#partners].flatMap(([name, { sources }]) =>
          deps.replicasOf(name).filter(({ address }) => sources.get(address)?.status !== 'silent'),
        ),
    });
  }

  // ---- what the core asks -----------------------------------------------------------------------------

  get behindMs(): number {
    const leaders = [...(this.#partners.get(this.#placement.cell)?.sources.values() ?? [])];
    const earlier = leaders.filter(({ status }) => status === 'holding' || status === 'unknown');
    return earlier.length * this.#tenant.parts.settings.peerTimeoutMs;
  }

  get awaitedCell(): string | undefined {
    for (const [cell, { sources }] of this.#partners)
      if (!isCopied([...sources.values()], this.#isPlaced(cell))) return cell;
    return undefined;
  }

  get confirmsTimeouts(): boolean {
    return this.#partners.size > 0;
  }

  // ---- partners ---------------------------------------------------------------------------------------

  /** To be called whenever the placement may have changed. */
  update(): void {
    const placement = this.#deps.placement();
    if (this.#isStopped) return;
    this.#placement = placement;
    const cells = cellsOf(placement);
    if (cells.includes(this.#deps.cell)) {
      this.isHolding = true;
      this.#leavingSince = undefined;
    } else if (this.isHolding) this.#leavingSince ??= this.#now;
    if (!this.isHolding) return;
    for (const cell of cells) this.#meet(cell);
    this.leases.wakeAll();
  }

  /** Stops waiting for cells that have left the placement and do not answer. The operator has declared them lost. */
  forgetLostCells(): void {
    for (const { cell, isAnswering } of this.report.others)
      if (!isAnswering && !this.#isPlaced(cell)) this.#partners.delete(cell);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTick?.();
  }

  #meet(cell: string): void {
    if (cell === this.#deps.cell) return;
    const partner = this.#partners.get(cell) ?? { heardAt: 0, sources: new Map() };
    partner.heardAt = this.#now;
    if (this.#partners.has(cell)) return;
    this.#partners.set(cell, partner);
    this.#refresh(cell, partner);
    this.#cancelTick ??= this.#deps.timers.after(0, () => this.#tick());
  }

  #refresh(cell: string, partner: Partner): readonly (readonly [CellReplica, Source])[] {
    const pairs = this.#deps
      .replicasOf(cell)
      .map((replica) => [replica, partner.sources.get(replica.address) ?? newSource()] as const);
    partner.sources = new Map(pairs.map(([{ address }, source]) => [address, source]));
    return pairs;
  }

  #isPlaced(cell: string): boolean {
    return cellsOf(this.#placement).includes(cell);
  }

  #hasLetGo(cell: string, { heardAt, sources }: Partner): boolean {
    if (this.#isPlaced(cell)) return false;
    const silentMs = this.#now - heardAt;
    const answering = [...sources.values()].filter(({ status }) => status !== 'silent');
    if (answering.some(({ status }) => status !== 'absent')) return false;
    const isWhole = isWholeCell(answering.flatMap(({ membership }) => membership ?? []));
    return silentMs > (isWhole ? TICK_MS : SILENT_PARTNER_MS);
  }

  #tick(): void {
    const { timers } = this.#deps;
    this.#cancelTick = undefined;
    for (const [cell, partner] of this.#partners)
      if (this.#hasLetGo(cell, partner)) this.#partners.delete(cell);
    if (this.#partners.size === 0 || this.#isStopped) return this.#state.forget();
    // Until the state is restored, only the time passes.
    this.#cancelTick = timers.after(this.#tenant.isStarted ? TICK_MS : TICK_MS / 10, () => this.#tick());
    if (!this.#tenant.isStarted) return;
    for (const [cell, partner] of this.#partners)
      for (const [replica, source] of this.#refresh(cell, partner))
        if (!source.isCopying && source.nextAt <= this.#now)
          inBackground(timers, () => this.#copyFrom(cell, replica, source));
    if (!this.#isAskingForEnds) inBackground(timers, () => this.#askForEnds());
    if (!this.#isHandingOver && this.#leavingSince !== undefined)
      inBackground(timers, () => this.#handOver());
  }

  get #now(): MonoMs {
    return this.#tenant.parts.clock.mono();
  }

  // ---- copying ----------------------------------------------------------------------------------------

  async #copyFrom(cell: string, replica: CellReplica, source: Source): Promise<void> {
    const [startedAt, before] = [this.#now, source.status];
    source.isCopying = true;
    try {
      const entries = await this.#copyPart('entries', replica, source);
      const alerts = entries && (await this.#copyPart('alerts', replica, source));
      if (alerts !== undefined && cell === this.#placement.cell) await this.#copyTimers(replica, source);
      source.copy =
        entries?.isRunning === true && alerts !== undefined && source.status === 'holding'
          ? { at: Math.min(entries.at, alerts.at), lacking: entries.lacking + alerts.lacking }
          : undefined;
    } finally {
      source.isCopying = false;
      source.failures = source.status === 'silent' ? source.failures + 1 : 0;
      const backOffMs = Math.min(source.failures * TICK_MS, PAUSE_MAX_MS);
      source.nextAt = startedAt + Math.max(this.#state.pauseMs, backOffMs) - TICK_MS / 2;
      if (source.status !== before) this.leases.wakeAll();
    }
  }

  /** Returns undefined if the replica does not answer or does not hold the tenant. */
  async #copyPart(
    part: Part,
    replica: CellReplica,
    source: Source,
  ): Promise<{ at: MonoMs; lacking: number; isRunning: boolean } | undefined> {
    const result = { at: Infinity, lacking: 0, isRunning: true };
    for (let from: number | undefined = 0; from !== undefined;) {
      const [askedAt, askedAtWall] = [this.#now, this.#tenant.parts.clock.wall()];
      const input: Input<'compare'> = { part, from, sums: this.#state.sumsOf(part) };
      const compared = await this.#call(replica, source, 'compare', input);
      if (compared === undefined) return undefined;
      result.at = Math.min(result.at, askedAt - compared.ageMs);
      result.isRunning &&= compared.isRunning;
      const needed = this.#state.needed(part, compared.listed, askedAtWall);
      for (let done = 0; done < needed.length;) {
        const keys = needed.slice(done, done + KEYS_AT_ONCE);
        const fetched = await this.#call(replica, source, 'fetch', { part, keys });
        if (fetched === undefined || fetched.length === 0) return undefined;
        result.lacking += this.#state.take(part, keys, fetched, source.membership?.replica ?? '');
        done += fetched.length;
      }
      from = compared.next;
    }
    return result;
  }

  /** Only the first replica of the leading cell is asked, because it is the one that notifies. */
  async #copyTimers(replica: CellReplica, source: Source): Promise<void> {
    const { members: [first] = [], replica: name } = source.membership ?? {};
    if ((first ?? name) !== name || this.#now - source.timersAt < TIMERS_EVERY_MS) return;
    for (let from: number | undefined = 0; from !== undefined;) {
      const page: Output<'timers'> | undefined = await this.#call(replica, source, 'timers', { from });
      if (page === undefined) return;
      this.#state.takeTimers(page.timers);
      from = page.next;
    }
    // Restored alerts have no groups before.
    if (this.isRunning) source.timersAt = this.#now;
  }

  async #call<Name extends keyof Calls>(
    replica: CellReplica,
    source: Source,
    call: Name,
    input: Input<Name>,
  ): Promise<Output<Name> | undefined> {
    const answer = await this.#ask(replica, call, input, ANSWER_MS);
    if (this.#isStopped) return undefined;
    if (isAnswer(answer)) {
      source.status = answer.output === undefined ? 'absent' : 'holding';
      source.membership = { replica: answer.replica, members: answer.members };
      return answer.output;
    }
    if (source.status !== 'silent')
      this.#tenant.parts.logger.warn(
        'Cannot reach a replica of the other cell of a moving tenant; duplicates are possible, and "resolved" may wait',
        { address: replica.address, err: answer },
      );
    source.status = 'silent';
    return undefined;
  }

  async #askForEnds(): Promise<void> {
    this.#isAskingForEnds = true;
    const cells = [...this.#partners.keys()].map((cell) => this.#deps.replicasOf(cell));
    await askForEnds(this.#tenant, cells, this.#ask).finally(() => (this.#isAskingForEnds = false));
  }

  // ---- letting go -------------------------------------------------------------------------------------

  async #handOver(): Promise<void> {
    const placement = this.#placement;
    this.#isHandingOver = true;
    const askedAt = this.#now;
    const replicas = this.#deps.replicasOf(placement.cell);
    const all = await Promise.all(
      replicas.map((each) => this.#ask(each, 'report', { isReadingTable: false }, ANSWER_MS)),
    );
    this.#isHandingOver = false;
    if (this.#leavingSince === undefined || placement !== this.#placement || this.#isStopped) return;
    const answers = all.filter(isAnswer);
    const calmMs = askedAt - Math.max(this.#leavingSince, this.leases.sentAt);
    const own = this.#deps.membership().replica;
    const hasAll = ({ output }: BridgeAnswer<'report'>): boolean =>
      output?.state === 'running' &&
      output.copies.some(({ replica, ageMs, lacking }) => replica === own && ageMs < calmMs && lacking === 0);
    if (isWholeCell(answers) && answers.every(hasAll) && !this.leases.isSending) {
      this.isHolding = false;
      this.#leavingSince = undefined;
      this.#hasWarned = false;
      this.#partners.clear();
      this.#tenant.parts.logger.info('Handed the tenant over to another cell', { cell: placement.cell });
      return this.#deps.onHandedOver();
    }
    if (this.#hasWarned || this.#now - this.#leavingSince < SLOW_HANDOVER_MS) return;
    this.#hasWarned = true;
    this.#tenant.parts.logger.warn(
      'The new cell of the tenant has not confirmed that it has everything; keeping the tenant. Check that cell',
      { cell: placement.cell },
    );
  }

  // ---- answers ----------------------------------------------------------------------------------------

  get report(): Pick<MoveReport, 'copies' | 'others'> {
    const partners = [...this.#partners].map(([cell, { sources }]) => ({ cell, all: [...sources.values()] }));
    const copyOf = ({ copy, membership }: Source): readonly CopyReport[] =>
      copy === undefined || membership === undefined
        ? []
        : [{ replica: membership.replica, ageMs: this.#now - copy.at, lacking: copy.lacking }];
    return {
      copies: partners.flatMap(({ all }) => all.flatMap(copyOf)),
      others: partners.map(({ cell, all }) => ({
        cell,
        isAnswering: all.some(({ status }) => status === 'holding'),
      })),
    };
  }

  answer({ call, cell, input }: BridgeRequest<Exclude<keyof Calls, 'report'>>): Output<typeof call> {
    // A cell without addresses could never be asked, and would hold back every "resolved".
    if (this.#deps.replicasOf(cell).length > 0) this.#meet(cell);
    switch (call) {
      case 'compare':
        return { isRunning: this.isRunning, ...this.#state.compare(input as Input<'compare'>) };
      case 'fetch':
        return this.#state.fetch(input as Input<'fetch'>);
      case 'timers':
        return this.#state.timers(input as Input<'timers'>);
      case 'ends':
        return answerEnds(this.#tenant, input as Input<'ends'>);
      case 'lease':
        return this.leases.answer(input as Input<'lease'>, cell);
    }
  }
}

const newSource = (): Source => ({
  status: 'unknown',
  membership: undefined,
  isCopying: false,
  nextAt: -Infinity,
  failures: 0,
  timersAt: -Infinity,
  copy: undefined,
});

/**
 * Whether this replica has all alerts of one replica of a cell, or that cell has let go. In a cell that the placement
 * still names, a replica without the tenant is about to restore it.
 */
function isCopied(sources: readonly Source[], isPlaced: boolean): boolean {
  const holding = sources.filter(({ status }) => status === 'holding');
  if (holding.length > 0) return holding.some(({ copy }) => copy?.lacking === 0);
  return !isPlaced && sources.some(({ status }) => status === 'absent');
}
