/**
 * Remembers members that have disappeared. Gossip forgets them within seconds, and "2 of 2 replicas" would hide that
 * there should be three. They are replicated records, so that every replica and browser knows them, also after a
 * restart. A member is missing until it returns, a new member takes its place, or somebody dismisses it.
 */
import type { RecordTable, ReplicatedRecords } from '@tocsin/alertmanager-core';
import type { ClusterView, Member, MissingMember } from '@tocsin/cluster';
import { AppError, type Clock, type WallMs } from '@tocsin/kernel';

const KEPT_MS = 90 * 24 * 3_600_000;
/** A replica that was declared dead during a pause has greeted its peers again after this time. */
const GREETING_MS = 60_000;

interface Loss extends MissingMember {
  /** The number of members that the cluster should have had at that time. */
  readonly expected: number;
}

function isLoss(value: unknown): value is Loss {
  const { expected, name, since } = (value ?? {}) as Partial<Loss>;
  return typeof name === 'string' && typeof since === 'number' && typeof expected === 'number';
}

/** A replica without a disk returns with a new name. Members on a message bus have no address. */
const isSame = (member: Member, { address, name }: Pick<Member, 'address' | 'name'>): boolean =>
  member.name === name || (address !== '' && member.address === address);

export class MissingMembers {
  readonly #clock: Clock;
  readonly #losses: RecordTable<Loss>;
  #members: readonly Member[] = [];
  /** Members stop answering some seconds before gossip removes them. */
  #absentSince: ReadonlyMap<string, WallMs> = new Map();
  /** When members stopped being known as Tocsin replicas, by name. */
  readonly #forgottenAt = new Map<string, WallMs>();

  constructor(records: ReplicatedRecords, clock: Clock) {
    this.#clock = clock;
    this.#losses = records.table('missing-member', isLoss);
  }

  onView({ members }: ClusterView): void {
    const now = Math.round(this.#clock.wall());
    const sinceOf = (name: string): WallMs => this.#absentSince.get(name) ?? now;
    const expected = this.#members.length + this.list().length;
    const gone = this.#members.filter((before) => !members.some((member) => isSame(member, before)));
    for (const { address, name } of gone)
      void this.#losses.put(name, { name, address, since: sinceOf(name), expected }, now + KEPT_MS);
    for (const name of this.#forgottenAt.keys()) if (!this.wasTocsin(name)) this.#forgottenAt.delete(name);
    for (const { isTocsin, name } of this.#members)
      if (isTocsin && !members.some((each) => each.name === name && each.isTocsin))
        this.#forgottenAt.set(name, now);
    this.#members = members;
    this.#absentSince = new Map(
      members.filter(({ isAbsent }) => isAbsent).map(({ name }) => [name, sinceOf(name)]),
    );
  }

  /** A replica that has only just rejoined looks like a foreign peer. */
  wasTocsin(name: string): boolean {
    return this.#clock.wall() < (this.#forgottenAt.get(name) ?? -Infinity) + GREETING_MS;
  }

  /** Returns the latest loss first. */
  list(): readonly MissingMember[] {
    if (this.#members.length === 0) return [];
    const losses = [...this.#losses.entries()]
      .map(([, loss]) => loss)
      .filter((loss) => !this.#members.some((member) => isSame(member, loss)))
      .sort((left, right) => right.since - left.since);
    const vacant = Math.max(0, ...losses.map(({ expected }) => expected - this.#members.length));
    return losses.slice(0, vacant).map(({ address, name, since }) => ({ name, address, since }));
  }

  /** Deletes the records of members that have returned or were replaced. To be called regularly. */
  collectGarbage(): void {
    // A member that is about to be removed here may already be missing for a peer.
    if (this.#absentSince.size > 0) return;
    const missing = new Set(this.list().map(({ name }) => name));
    for (const [name] of this.#losses.entries()) if (!missing.has(name)) void this.#losses.delete(name);
  }

  /** Rejects with AppError `not-found` unless the member is missing. */
  async dismiss(name: string): Promise<void> {
    if (!this.list().some((member) => member.name === name))
      throw new AppError('not-found', `name: expected a missing member, found ${JSON.stringify(name)}`);
    this.collectGarbage();
    await this.#losses.delete(name);
  }
}
