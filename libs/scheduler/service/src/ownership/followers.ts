/**
 * @module scheduler-service/ownership/followers
 *
 * Sends the state of this scheduler to the others: first everything, then changes, and at least a heartbeat.
 * If a scheduler reads slowly, it gets only the newest version of what it has missed. So its backlog never
 * has more entries than there are rows.
 *
 * Invariant: the report of a group is never sent before the instances that its evaluation changed.
 *
 * Why: docs/design/rules.md
 */
import { bidi } from '@tocsin/kernel';
import type { RpcHandler, RpcStream, Timers } from '@tocsin/kernel';
import { SchedulerMethods } from '@tocsin/contracts';
import type { GroupReport, News } from '@tocsin/contracts';
import type { StoredRow } from '../rules/instance-store.ts';
import type { Copies } from './copies.ts';

/** The state that others must know about a replica before they stop evaluating groups that it owns. */
export interface SchedulerStatus {
  readonly rulesHash: string;
  readonly isEvaluating: boolean;
}

/** Changes within this time are sent together. */
const BATCH_DELAY_MS = 20;
/** Maximum size of a message. A single row may be larger. */
const MESSAGE_BYTES = 256 * 1024;
const GROUPS_PER_MESSAGE = 500;

export class Followers {
  /** Implements `Follow` for the other schedulers. */
  readonly handler: RpcHandler;
  readonly #timers: Timers;
  readonly #all = new Set<Follower>();
  #status: SchedulerStatus = { rulesHash: '', isEvaluating: false };
  #isRestored = false;
  #isSendScheduled = false;

  constructor(copies: Copies, timers: Timers) {
    this.#timers = timers;
    this.handler = bidi(SchedulerMethods.follow, (reply) => {
      const follower = new Follower(reply, copies);
      this.#all.add(follower);
      this.#sendTo(follower);
      return {
        onMessage: () => undefined,
        onDrain: () => {
          follower.isWritable = true;
          this.#sendTo(follower);
        },
        onEnd: () => {
          this.#all.delete(follower);
          reply.end();
        },
      };
    });
  }

  /** Call this when the copies contain everything from the store. */
  restored(): void {
    this.#isRestored = true;
  }

  setStatus(status: SchedulerStatus): void {
    this.#status = status;
    this.sendToAll();
  }

  sendRow(row: StoredRow): void {
    for (const { rows } of this.#all) rows.set(`${row.rule}/${row.id}`, row);
    this.#scheduleSend();
  }

  /** Sent with the next heartbeat. */
  sendReport(report: GroupReport): void {
    for (const { groups } of this.#all) groups.set(report.key, report);
  }

  sendToAll(): void {
    for (const follower of this.#all) this.#sendTo(follower);
  }

  end(): void {
    this.sendToAll();
    for (const { reply } of this.#all) reply.end();
    this.#all.clear();
  }

  #scheduleSend(): void {
    if (this.#isSendScheduled || this.#all.size === 0) return;
    this.#isSendScheduled = true;
    this.#timers.after(BATCH_DELAY_MS, () => {
      this.#isSendScheduled = false;
      this.sendToAll();
    });
  }

  #sendTo(follower: Follower): void {
    while (follower.isWritable) {
      const news = follower.nextMessage();
      const isWhole = this.#isRestored && follower.isDrained;
      follower.isWritable = follower.reply.send({ ...this.#status, ...news, isWhole });
      if (follower.isDrained) return;
    }
  }
}

class Follower {
  readonly reply: RpcStream<News>;
  /** Changes that have not been sent to this scheduler yet. */
  readonly rows: Map<string, StoredRow>;
  readonly groups: Map<string, GroupReport>;
  isWritable = true;

  constructor(reply: RpcStream<News>, copies: Copies) {
    this.reply = reply;
    this.rows = new Map([...copies.rows()].map((row) => [`${row.rule}/${row.id}`, row]));
    this.groups = new Map([...copies.reports()].map((report) => [report.key, report]));
  }

  get isDrained(): boolean {
    return this.rows.size + this.groups.size === 0;
  }

  nextMessage(): Pick<News, 'instances' | 'groups'> {
    const instances: News['instances'][number][] = [];
    let capacity = MESSAGE_BYTES;
    for (const [key, { at, bytes, expiresAtMs, id, rule }] of this.rows) {
      if (capacity <= 0) break;
      capacity -= bytes.length + key.length;
      this.rows.delete(key);
      instances.push({ ruleKey: rule, id, atMs: at, expiresAtMs, state: bytes });
    }
    const groups: GroupReport[] = [];
    if (this.rows.size > 0) return { instances, groups };
    for (const [key, report] of this.groups) {
      if (groups.length >= GROUPS_PER_MESSAGE) break;
      this.groups.delete(key);
      groups.push(report);
    }
    return { instances, groups };
  }
}
