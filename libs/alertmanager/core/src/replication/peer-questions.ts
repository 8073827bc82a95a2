/**
 * @module alertmanager-core/replication/peer-questions
 *
 * The questions of this replica to another one: which alerts it has in some ranges, and copies of those that
 * are missing here. There is one question at a time. It is repeated if no answer comes. After the last
 * attempt all remaining questions are dropped; the next comparison of checksums finds the same differences
 * again. Only a replica that is still fetching all alerts never gives up, and waits longer each time.
 */
import type { AlertMessageBody, AlertRecord } from '@tocsin/cluster-core';
import { backOffMs, type Cancel, type Clock, type Timers, type WallMs } from '@tocsin/kernel';
import type { Fingerprint, Tenant } from '@tocsin/model';

const COPIES_AT_ONCE = 1_000;
/** Limit for alerts that wait to be fetched. Checksums reveal the others later. */
const WANTED_MAX = 200_000;
/** The shortest time until an unanswered question is repeated. It doubles with each repeat. */
const REPEAT_MS = 500;
const ATTEMPTS = 4;
/** With this first wait, the answer to a question may take two minutes. */
const PATIENT_REPEAT_MAX_MS = 8_000;

type Question = Extract<AlertMessageBody, { readonly type: `ask-${string}` }>;

interface Deps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ask: (body: AlertMessageBody) => void;
  /** Whether the alert is still missing. A sender or another replica may have delivered it meanwhile. */
  readonly isNeeded: (tenant: Tenant, record: AlertRecord) => boolean;
  /** Whether unanswered questions must be kept. */
  readonly isPersistent: () => boolean;
  /** Called when all questions were answered. */
  readonly onAnswered: () => void;
}

export class PeerQuestions {
  readonly #deps: Deps;
  readonly #ranges = new Set<number>();
  readonly #wanted = new Map<Tenant, Map<Fingerprint, AlertRecord>>();
  #wantedCount = 0;
  #underWay: { readonly question: Question; readonly at: WallMs } | undefined;
  #lastId = 0;
  #repeatMs = REPEAT_MS;
  #cancelRepeat: Cancel = () => undefined;
  #onDone: (() => void)[] = [];

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Asks which alerts the other replica has in these ranges. */
  compare(ranges: readonly number[]): void {
    for (const range of ranges) this.#ranges.add(range);
    this.next();
  }

  /** Adds an alert to fetch. Call `next` afterwards. */
  fetch(tenant: Tenant, record: AlertRecord): void {
    if (this.#wantedCount >= WANTED_MAX) return;
    let wanted = this.#wanted.get(tenant);
    if (wanted === undefined) this.#wanted.set(tenant, (wanted = new Map()));
    if (!wanted.has(record.fingerprint)) this.#wantedCount++;
    wanted.set(record.fingerprint, record);
  }

  /** Asks the next question, unless one is waiting for its answer. */
  next(): void {
    if (this.#underWay !== undefined) return;
    const question = this.#nextCopies() ?? this.#nextRanges();
    if (question !== undefined) return this.#ask(question, this.#deps.clock.wall(), 1);
    this.#deps.onAnswered();
    this.endWaits();
  }

  /** Resolves when no questions are left, when one stays unanswered, or after `limitMs`. */
  whenDone(limitMs: number): Promise<void> {
    if (this.#underWay === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#deps.timers.after(Math.max(0, limitMs), resolve);
      this.#onDone.push(() => {
        cancel();
        resolve();
      });
    });
  }

  /** Resolves the promises of `whenDone`. The questions stay. */
  endWaits(): void {
    for (const done of this.#onDone.splice(0)) done();
  }

  /** Returns when the question was first asked, or undefined if it is not waiting for an answer. */
  askedAt(id: number): WallMs | undefined {
    return this.#underWay?.question.id === id ? this.#underWay.at : undefined;
  }

  /** `answered` is how many of the ranges or alerts were answered, counted from the first. */
  onAnswer(id: number, answered: number): void {
    const { question, at = 0 } = this.#underWay ?? {};
    if (question?.id !== id) return;
    this.#expect(this.#deps.clock.wall() - at);
    this.#underWay = undefined;
    this.#cancelRepeat();
    const count = Math.max(1, answered);
    if (question.type === 'ask-ranges')
      for (const range of question.ranges.slice(0, count)) this.#ranges.delete(range);
    else
      for (const fingerprint of question.fingerprints.slice(0, count))
        this.#forget(question.tenant, fingerprint);
    this.next();
  }

  stop(): void {
    this.#cancelRepeat();
    this.#underWay = undefined;
    this.#ranges.clear();
    this.#wanted.clear();
    this.#wantedCount = 0;
    this.endWaits();
  }

  #ask(question: Question, at: WallMs, attempt: number): void {
    this.#underWay = { question, at };
    this.#deps.ask(question);
    this.#cancelRepeat = this.#deps.timers.after(backOffMs(attempt - 1, this.#repeatMs), () => {
      if (attempt < ATTEMPTS) return this.#ask(question, at, attempt + 1);
      this.#expect(this.#deps.clock.wall() - at);
      if (this.#deps.isPersistent()) this.#askAnew();
      else this.stop();
    });
  }

  /** Each repeat is answered in full, so a replica that answers slowly must not be asked again early. */
  #expect(answerMs: number): void {
    this.#repeatMs = Math.min(Math.max(answerMs, REPEAT_MS), PATIENT_REPEAT_MAX_MS);
  }

  /** The question gets a new ID, since the ends in an answer count from the time of the question. */
  #askAnew(): void {
    this.#underWay = undefined;
    this.endWaits();
    this.next();
  }

  #nextCopies(): Question | undefined {
    for (const [tenant, wanted] of this.#wanted) {
      const fingerprints: Fingerprint[] = [];
      for (const [fingerprint, record] of wanted) {
        if (fingerprints.length === COPIES_AT_ONCE) break;
        if (this.#deps.isNeeded(tenant, record)) fingerprints.push(fingerprint);
        else this.#forget(tenant, fingerprint);
      }
      if (fingerprints.length > 0) return { type: 'ask-copies', id: ++this.#lastId, tenant, fingerprints };
    }
    return undefined;
  }

  #nextRanges(): Question | undefined {
    return this.#ranges.size === 0
      ? undefined
      : { type: 'ask-ranges', id: ++this.#lastId, ranges: [...this.#ranges] };
  }

  #forget(tenant: Tenant, fingerprint: Fingerprint): void {
    const wanted = this.#wanted.get(tenant);
    if (wanted?.delete(fingerprint) === true) this.#wantedCount--;
    if (wanted?.size === 0) this.#wanted.delete(tenant);
  }
}
