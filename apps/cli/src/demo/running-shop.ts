/** The shop while the demo runs: what is broken, its `/metrics` page, and the webhook of all receivers. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { HttpHandler, HttpRequest, HttpResponse } from '@tocsin/kernel';
import { compileAnchored } from '@tocsin/model';
import { sha256Hex } from '@tocsin/runtime';
import { decodeUtf8 } from '@tocsin/wire';
import { CHAT, DATABASE, metricsPage, shopProblems, type Labels } from './shop.ts';
import { conversationOf, tally, type Expectation, type Message, type Tally } from './tally.ts';

/** A silence as `GET /api/v2/silences` returns it. */
export interface Silence {
  readonly startsAt: string;
  readonly endsAt: string;
  readonly comment: string;
  readonly matchers: readonly {
    readonly name: string;
    readonly value: string;
    readonly isRegex: boolean;
    readonly isEqual: boolean;
  }[];
}

interface Payload {
  readonly receiver: string;
  readonly groupKey: string;
  readonly notification_reason: string;
  readonly commonLabels: Labels;
  readonly alerts: readonly { readonly status: string; readonly fingerprint: string }[];
}

/** Tocsin remembers its messages across a restart of the demo, so the shop must remember them, too. */
interface Saved {
  readonly isDatabaseDown: boolean;
  readonly messages: readonly Message[];
}

export class RunningShop {
  /** The latest silences. They are what the user wants, so the shop may ask Tocsin for them. */
  silences: readonly Silence[] = [];
  readonly #file: string;
  readonly #replicas: readonly string[];
  readonly #messages: Message[];
  readonly #history: { readonly atMs: number; readonly broken: ReadonlySet<string> }[];
  readonly #startMs = Date.now();
  #broken: ReadonlySet<string>;

  constructor(file: string, replicas: readonly string[]) {
    const saved = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Saved) : undefined;
    this.#file = file;
    this.#replicas = replicas;
    this.#messages = [...(saved?.messages ?? [])];
    this.#broken = new Set(saved?.isDatabaseDown === true ? [CHAT, DATABASE] : [CHAT]);
    this.#history = [];
  }

  /** Messages are due from now on. Call this when the cluster runs. */
  open(): void {
    this.#history.push({ atMs: Date.now(), broken: this.#broken });
  }

  isBroken(name: string): boolean {
    return this.#broken.has(name);
  }

  setBroken(name: string, isBroken: boolean): void {
    const others = [...this.#broken].filter((each) => each !== name);
    this.#broken = new Set(isBroken ? [...others, name] : others);
    this.#history.push({ atMs: Date.now(), broken: this.#broken });
    this.#save();
  }

  /** The messages of this run. Of several attempts that were refused, only the first is listed. */
  get messages(): readonly Message[] {
    const refused = new Map<string, string>();
    return this.#messages.filter((message) => {
      const isRetry = message.isRefused && refused.get(conversationOf(message)) === message.content;
      refused.set(conversationOf(message), message.isRefused ? message.content : '');
      return message.atMs >= this.#startMs && !isRetry;
    });
  }

  /** With routes of the user, the shop cannot know which messages are due. */
  tally(hasShopRoutes: boolean): Tally {
    return tally(this.#messages, hasShopRoutes ? this.#expectations() : [], this.#startMs, Date.now());
  }

  readonly handler: HttpHandler = (request) => {
    if (request.method === 'GET' && request.path === '/metrics')
      return answer(200, metricsPage(this.#broken, this.#replicas, Date.now()));
    if (request.method !== 'POST' || !request.path.startsWith('/hook'))
      return answer(404, 'The shop has only GET /metrics and POST /hook\n');
    const isRefused = request.path === `/hook/${CHAT}` && this.isBroken(CHAT);
    const message = messageOf(request, isRefused);
    if (message === undefined) return answer(400, 'Expected the JSON of a webhook notification\n');
    this.#messages.push(message);
    this.#save();
    return isRefused ? answer(404, 'channel_not_found') : answer(200, 'OK\n');
  };

  #expectations(): readonly Expectation[] {
    return shopProblems(this.#replicas).flatMap(({ alerts, cause, receivers }) => {
      const changes = this.#history
        .map(({ atMs, broken }) => ({
          atMs,
          firing: cause === undefined || broken.has(cause) ? alerts.length : 0,
        }))
        .filter(({ firing }, index, all) => firing !== all[index - 1]?.firing);
      const silences = this.silences
        .filter((silence) => alerts.some((labels) => matches(silence, labels)))
        .map(({ startsAt, endsAt }) => ({ fromMs: Date.parse(startsAt), untilMs: Date.parse(endsAt) }));
      const problem = problemOf(alerts[0] ?? {});
      return receivers.map((receiver) => ({ problem, receiver, changes, silences }));
    });
  }

  #save(): void {
    const accepted = this.#messages.filter(({ isRefused }) => !isRefused);
    const latest = new Map(accepted.map((message) => [conversationOf(message), message]));
    const saved: Saved = { isDatabaseDown: this.isBroken(DATABASE), messages: [...latest.values()] };
    writeFileSync(`${this.#file}.new`, JSON.stringify(saved));
    renameSync(`${this.#file}.new`, this.#file);
  }
}

const answer = (status: number, body: string): Promise<HttpResponse> =>
  Promise.resolve({ status, headers: { 'Content-Type': 'text/plain; charset=utf-8' }, body });

const problemOf = ({ alertname = 'several alerts', service = '' }: Labels): string =>
  `${alertname} ${service}`.trim();

const matches = ({ matchers }: Silence, labels: Labels): boolean =>
  matchers.every(({ name, value, isRegex, isEqual }) => {
    const text = labels[name] ?? '';
    return (isRegex ? compileAnchored(value).matches(text) : text === value) === isEqual;
  });

function messageOf(request: HttpRequest, isRefused: boolean): Message | undefined {
  try {
    const payload = JSON.parse(decodeUtf8(request.body)) as Payload;
    const states = payload.alerts.map(({ fingerprint, status }) => `${fingerprint} ${status}`);
    return {
      atMs: Date.now(),
      receiver: payload.receiver.slice(0, 100),
      groupKey: payload.groupKey,
      id: request.headers['idempotency-key'] ?? '',
      problem: problemOf(payload.commonLabels),
      firing: payload.alerts.filter(({ status }) => status === 'firing').length,
      content: sha256Hex(states.sort().join()),
      kind: kindOf(payload),
      isRefused,
    };
  } catch {
    return undefined;
  }
}

function kindOf({ notification_reason: reason, groupKey }: Payload): Message['kind'] {
  if (reason === 'resend' || groupKey.startsWith('test/')) return 'by hand';
  if (reason === 'escalation') return 'escalation';
  return reason === 'repeat interval elapsed' || reason === 'mute interval ended' ? 'repeat' : '';
}
