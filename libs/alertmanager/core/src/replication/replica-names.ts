/**
 * @module alertmanager-core/replication/replica-names
 *
 * Maps the IDs of replicas to the names that people read. Without `--cluster.peer-name`, a replica has a permanent UUID
 * in the store, and a new ULID in the cluster at each start. It publishes them with its host name in a replicated
 * record, which outlives it. IDs are replaced only when an answer leaves the cluster; replicas store and exchange IDs.
 */
import type { ClusterPort } from '@tocsin/cluster-core';
import { REPLICA_ID } from '@tocsin/doctor';
import type { Cancel, Seams } from '@tocsin/kernel';
import { every } from '../every.ts';
import type { AlertmanagerSettings } from '../settings.ts';
import type { RecordTable, ReplicatedRecords } from './replicated-records.ts';

const DAY_MS = 24 * 3_600_000;
/** Missing members are remembered for 90 days, and the ledger for less. */
const KEPT_MS = 91 * DAY_MS;
/** A replica that crashes again and again must not grow its record. */
const MEMBER_IDS_MAX = 20;
const SUFFIX_CHARS = 6;

/** The key of a record is the permanent ID. */
interface Published {
  readonly name: string;
  /** The IDs that the replica has had in the cluster, newest first. */
  readonly memberIds: readonly string[];
}

function isPublished(value: unknown): value is Published {
  const { memberIds, name } = (value ?? {}) as Partial<Published>;
  return typeof name === 'string' && Array.isArray(memberIds);
}

interface Deps extends Pick<Seams, 'clock' | 'timers'> {
  readonly cluster: Pick<ClusterPort, 'name' | 'view'>;
  readonly settings: Pick<AlertmanagerSettings, 'replica' | 'displayName'>;
}

export class ReplicaNames {
  readonly #deps: Deps;
  readonly #table: RecordTable<Published>;

  constructor(records: ReplicatedRecords, deps: Deps) {
    this.#deps = deps;
    this.#table = records.table('replica-name', isPublished);
  }

  /** Publishes the name of this replica, and renews it daily. To be called after the cluster has started. */
  start(): Cancel {
    const { clock, cluster, settings, timers } = this.#deps;
    const { displayName: name = '', replica } = settings;
    if (name === '') return () => undefined;
    const publish = (): void => {
      const ids = new Set([cluster.name, ...(this.#table.get(replica)?.memberIds ?? [])]);
      const memberIds = [...ids].filter((id) => id !== '').slice(0, MEMBER_IDS_MAX);
      void this.#table.put(replica, { name, memberIds }, clock.wall() + KEPT_MS);
    };
    publish();
    return every(timers, DAY_MS, publish);
  }

  /** Returns the permanent ID and the host name for each ID that a replica has had in the cluster. */
  owners(): ReadonlyMap<string, { readonly replica: string; readonly host: string }> {
    return new Map(
      [...this.#table.entries()].flatMap(([replica, { memberIds, name }]) =>
        memberIds.map((each) => [each, { replica, host: name }] as const),
      ),
    );
  }

  /**
   * Returns the name for each ID that is known now. Names that several replicas have get a suffix. If only one of them
   * is running, it needs none, because a replica without a disk has a new ID after each start.
   */
  byId(): ReadonlyMap<string, string> {
    const { cluster, settings } = this.#deps;
    const published = [...this.#table.entries()];
    const owners = this.owners();
    const running = new Set([
      settings.replica,
      ...cluster.view().members.map(({ name }) => owners.get(name)?.replica ?? name),
    ]);
    const runningNames = [...running].map((id) => this.#table.get(id)?.name ?? id);
    const allNames = [
      ...runningNames,
      ...published.filter(([id]) => !running.has(id)).map(([, { name }]) => name),
    ];
    const isOnly = (name: string, among: readonly string[]): boolean =>
      among.indexOf(name) === among.lastIndexOf(name);
    return new Map(
      published.flatMap(([id, { memberIds, name }]) => {
        const shown = isOnly(name, running.has(id) ? runningNames : allNames)
          ? name
          : `${name}-${id.slice(0, SUFFIX_CHARS)}`;
        return [id, ...memberIds].map((each) => [each, shown] as const);
      }),
    );
  }

  /** Returns a function that replaces the IDs in a text. Unknown ones stay. */
  replacer(): (text: string) => string {
    const names = this.byId();
    return (text) => text.replace(REPLICA_ID, (id) => names.get(id) ?? id);
  }
}
