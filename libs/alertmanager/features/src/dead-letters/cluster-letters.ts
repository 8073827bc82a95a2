/**
 * Finds and deletes the dead letters of all replicas. Without a database each replica stores what it has tried to send,
 * so a letter may be on one replica or, with the same ID, on several. A replica that is unreachable when a letter is
 * deleted keeps its copy: the letter may then be sent twice, but it is never lost.
 */
import { ANSWER_CHARS_MAX, type PeerRequests, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import { storedLetters } from '@tocsin/api';
import { AppError, isInScope, type LabelScope, type HttpRequest } from '@tocsin/kernel';
import { parseMatcher } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { callOthers, type PeerMethod } from '../http/peers.ts';
import type { HttpApiDeps } from '../http/route.ts';
import type { Letter } from './dead-letter.ts';
import { deadLettersOf } from './dead-letters.ts';

/** The rest of an answer is left for its envelope. */
const PAGE_CHARS_MAX = ANSWER_CHARS_MAX - 10_000;

interface Search {
  /** The beginning of the IDs. Without it, all letters are listed, but without their alerts. */
  readonly id: string | undefined;
  /** If set, only the letters of this group are listed. */
  readonly groupKey?: string | undefined;
  /** The caller's scope as text. Peers apply it, because the labels of all alerts would not fit into an answer. */
  readonly scope: readonly (readonly string[])[] | undefined;
  /** Only greater IDs are returned. */
  readonly after: string;
}

type Wanted = Pick<Search, 'id' | 'groupKey'>;

const isOfGroup = (letter: Letter, groupKey = letter.groupKey): boolean => letter.groupKey === groupKey;

export const plainLabels = (labels: Letter['payload']['groupLabels']): Readonly<Record<string, string>> =>
  Object.fromEntries(labels.map(({ name, value }) => [name, value]));

async function ownLetters(
  tenant: TenantAlertmanager,
  scope: LabelScope,
  { groupKey, id = '' }: Wanted,
): Promise<readonly Letter[]> {
  const isVisible = ({ payload }: Letter): boolean =>
    scope === undefined || payload.alerts.every(({ labels }) => isInScope(scope, plainLabels(labels)));
  return (await deadLettersOf(tenant).list()).filter(
    (letter) => letter.id.startsWith(id) && isOfGroup(letter, groupKey) && isVisible(letter),
  );
}

/** Keeps at most `count` alerts, and fewer if the letter would not fit into an answer. */
function shortened(letter: Letter, count: number): Letter {
  const { alertsLeftOut, payload } = letter;
  const alerts = payload.alerts.slice(0, count);
  const short = {
    ...letter,
    news: count === 0 ? [] : letter.news,
    payload: { ...payload, alerts },
    alertsLeftOut: alertsLeftOut + payload.alerts.length - alerts.length,
  };
  return alerts.length > 1 && JSON.stringify(short).length > PAGE_CHARS_MAX
    ? shortened(letter, alerts.length >> 1)
    : short;
}

/** `next` is the last ID of the page if there are more letters. */
export const searchLetters: PeerMethod<unknown, Search, { letters: readonly Letter[]; next?: string }> = {
  name: 'deadletters/search',
  output: storedLetters,
  async answer(tenant, { after, groupKey, id, scope }) {
    const matchers = scope?.map((list) => list.map((text) => parseMatcher(text, 'fallback').matcher));
    const found = (await ownLetters(tenant, matchers, { id, groupKey })).filter(
      (letter) => letter.id > after,
    );
    const letters: Letter[] = [];
    let chars = 0;
    for (const whole of found.sort((left, right) => compareUtf8(left.id, right.id))) {
      const letter = shortened(whole, id === undefined ? 0 : Infinity);
      const previous = letters.at(-1);
      chars += JSON.stringify(letter).length;
      if (chars > PAGE_CHARS_MAX && previous !== undefined) return { letters, next: previous.id };
      letters.push(letter);
    }
    return { letters };
  },
};

export const dropLetter: PeerMethod<unknown, string, null> = {
  name: 'deadletters/drop',
  async answer(tenant, id) {
    await deadLettersOf(tenant).drop(id);
    return null;
  },
};

interface LetterCall {
  readonly input: { readonly replicas?: string | undefined };
  readonly request: HttpRequest;
  readonly tenant: TenantAlertmanager;
}

/** The dead letters that one request is about: those in its scope, and with `replicas=all` those of other replicas. */
export class ClusterLetters {
  /** The replicas that have not answered so far. */
  readonly missing: Set<string> = new Set();
  readonly #tenant: TenantAlertmanager;
  readonly #scope: LabelScope;
  readonly #peers: PeerRequests | undefined;

  constructor({ parts, peerRequests }: HttpApiDeps, { input, request, tenant }: LetterCall) {
    this.#tenant = tenant;
    this.#scope = request.scope;
    this.#peers = input.replicas === 'all' && parts.isStoreShared !== true ? peerRequests : undefined;
  }

  /** Returns the oldest letter first. If several replicas have a letter, the copy with the latest attempt counts. */
  async list(id?: string, groupKey?: string): Promise<readonly Letter[]> {
    const wanted = { id, groupKey };
    const copies = await Promise.all([
      ownLetters(this.#tenant, this.#scope, wanted),
      this.#ofOthers(wanted, ''),
    ]);
    const byAttempt = copies.flat().sort((left, right) => left.lastAt - right.lastAt);
    return [...new Map(byAttempt.map((letter) => [letter.id, letter])).values()].sort(
      (left, right) => left.since - right.since,
    );
  }

  /** `id` can be the start of an ID. Rejects with AppError `not-found` or `invalid`. */
  async get(id: string): Promise<Letter> {
    const [first, ...others] = id === '' ? [] : await this.list(id);
    const unanswered = this.missing.size === 0 ? '' : `; ${[...this.missing].join(', ')} did not answer`;
    if (first === undefined)
      throw new AppError('not-found', `there is no dead letter ${JSON.stringify(id)}${unanswered}`, {
        facts: { missingReplicas: [...this.missing] },
      });
    if (others.length > 0)
      throw AppError.invalid(
        `${others.length + 1} dead letters start with ${id}: enter more digits of the ID`,
      );
    return first;
  }

  async drop({ id }: Letter): Promise<void> {
    await Promise.all([dropLetter.answer(this.#tenant, id, undefined), this.#call(dropLetter, id)]);
  }

  async #ofOthers(wanted: Wanted, after: string): Promise<readonly Letter[]> {
    const pages = await this.#call(searchLetters, {
      ...wanted,
      after,
      scope: this.#scope?.map((list) => list.map(String)),
    });
    const [next = ''] = pages.flatMap((page) => page.next ?? []).sort(compareUtf8);
    return [
      ...pages.flatMap(({ letters }) => letters),
      ...(next > after ? await this.#ofOthers(wanted, next) : []),
    ];
  }

  async #call<Input, Output>(
    method: PeerMethod<never, Input, Output>,
    input: Input,
  ): Promise<readonly Output[]> {
    if (this.#peers === undefined) return [];
    const { answers, missing } = await callOthers(this.#peers, this.#tenant.tenant, method, input);
    for (const name of missing) this.missing.add(name);
    return answers;
  }
}
