/**
 * Each replica regularly writes a row with its address to the database and reads those of the others. So
 * replicas find each other without a list of peers. The rows also reveal replicas that use the same database but
 * are not in the same cluster. They would notify everybody twice, and neither cluster would notice.
 *
 * Clocks may differ and processes may die without deleting their row. So a replica counts as running only
 * after its row has changed twice since the replica was last a member here.
 */
import type { ClusterPort } from '@tocsin/cluster-core';
import type { DatabaseReplica } from '@tocsin/doctor';
import type { StateRow, StateStore, WallMs } from '@tocsin/kernel';
import { jsonOrUndefined, decodeUtf8, encodeUtf8 } from '@tocsin/wire';

/** When the row of a dead replica is deleted. */
const ROW_LIFETIME_MS = 600_000;
/** A start does not wait for replicas with older rows, because they have probably been removed. */
export const RECENT_MS = 60_000;
const CHANGES_WHEN_ALIVE = 2;

interface Seen {
  readonly version: string;
  /** Number of changes since it was a member, or since it was first seen. */
  readonly changes: number;
}

export class SignsOfLife {
  readonly #store: StateStore;
  /** Identifies the row of this replica. */
  readonly #replica: string;
  readonly #cluster: ClusterPort;
  #hasRead = false;
  #seen: ReadonlyMap<string, Seen> = new Map();

  constructor(store: StateStore, replica: string, cluster: ClusterPort) {
    this.#cluster = cluster;
    this.#store = store;
    this.#replica = replica;
  }

  /** To be called before the cluster starts. Rejects with AppError if the store is unreachable. */
  async findPeers(now: WallMs): Promise<void> {
    const rows = await this.#store.load('replica', now);
    this.#setPeers(
      rows.filter(({ key, seconds }) => key !== this.#replica && now - seconds * 1000 < RECENT_MS),
    );
  }

  #setPeers(rows: readonly StateRow[]): void {
    this.#cluster.setDatabasePeers?.(rows.map((row) => read(row).address));
  }

  /**
   * Writes the row of this replica and reads those of others. Rejects with AppError if the store is
   * unreachable.
   */
  async exchange(name: string, now: WallMs): Promise<readonly DatabaseReplica[]> {
    // Reading comes first, because replicas with the same name overwrite each other's row.
    const rows = await this.#store.load('replica', now);
    // During a long outage, the rows of running replicas expire in the local files. They must stay peers.
    if (this.#store.unreachable === undefined || !this.#hasRead) this.#setPeers(rows);
    this.#hasRead = true;
    const view = this.#cluster.view();
    const address = view.members.find(({ isSelf }) => isSelf)?.address ?? '';
    await this.#store.merge('replica', [
      {
        tenant: '',
        key: this.#replica,
        seconds: Math.floor(now / 1000),
        nanos: Math.floor(now % 1000) * 1_000_000,
        expiresAtMs: now + ROW_LIFETIME_MS,
        bytes: encodeUtf8(JSON.stringify({ name, address })),
      },
    ]);
    const members = new Set(view.members.map((member) => member.name));
    const seen = new Map<string, Seen>();
    const others = rows
      .filter(({ key }) => key !== this.#replica)
      .map((row): DatabaseReplica => {
        const other = read(row);
        const state = this.#judge(row, members.has(other.name));
        seen.set(row.key, state);
        return { replica: row.key, ...other, isUnseen: state.changes >= CHANGES_WHEN_ALIVE };
      });
    this.#seen = seen;
    return others;
  }

  #judge({ key, seconds, nanos }: StateRow, isMember: boolean): Seen {
    const version = `${seconds}.${nanos}`;
    const before = this.#seen.get(key);
    if (isMember || before === undefined) return { version, changes: 0 };
    return before.version === version ? before : { version, changes: before.changes + 1 };
  }
}

function read({ key, bytes }: StateRow): { readonly name: string; readonly address: string } {
  const stored = jsonOrUndefined(decodeUtf8(bytes));
  const { name, address } = (stored ?? {}) as Readonly<Record<string, unknown>>;
  return {
    name: typeof name === 'string' ? name : key,
    address: typeof address === 'string' ? address : '',
  };
}
