/** The destination of all notifications. It records everything that it accepts. */
import type { HostPort } from '@tocsin/kernel';
import type { WebAnswer, WebServer } from './virtual-http.ts';
import type { Surroundings } from './surroundings.ts';

export interface Arrival {
  readonly at: number;
  /** The alertmanager that sent it. */
  readonly by: string;
  /** The receivers replica that delivered it. */
  readonly via: HostPort;
  readonly receiver: string;
  readonly groupKey: string;
  /** Fingerprints. */
  readonly firing: readonly string[];
  readonly resolved: readonly string[];
  readonly id: string;
  readonly reason: string;
  /** Whether the sender got an answer, and when. */
  readonly isAnswered: boolean;
  readonly answeredAt: number;
}

export type SinkMode = 'works' | 'fails' | 'refuses' | 'limits' | 'loses-answers' | 'hangs';

export const QUICK_MS = 5;

interface Payload {
  readonly receiver: string;
  readonly groupKey: string;
  readonly externalURL: string;
  readonly notification_reason: string;
  readonly alerts: readonly { readonly status: string; readonly fingerprint: string }[];
}

interface ChatMessage {
  readonly attachments: readonly [{ readonly title: string; readonly text: string }];
}

export class Sink {
  readonly arrivals: Arrival[] = [];
  mode: SinkMode = 'works';
  /** It neither takes nor answers the requests from these addresses. */
  readonly hangsFor: Set<HostPort> = new Set();
  /** Time until it answers. */
  answerMs: number = QUICK_MS;
  /** Value of `Retry-After` when it limits the rate. */
  retryAfterSeconds = 3;
  readonly #universe: Surroundings;

  constructor(universe: Surroundings) {
    this.#universe = universe;
  }

  readonly serve: WebServer = ({ path, body, headers, from }): WebAnswer => {
    const { trace, world } = this.#universe;
    if (this.mode === 'fails') return refused(trace, { status: 500, body: 'out of order' });
    if (this.mode === 'refuses') return refused(trace, { status: 404, body: 'no such channel' });
    if (this.mode === 'limits')
      return refused(trace, { status: 429, headers: { 'retry-after': String(this.retryAfterSeconds) } });
    if (this.mode === 'hangs' || this.hangsFor.has(from)) return refused(trace, 'hang');
    const id = String(headers['idempotency-key'] ?? headers['Idempotency-Key'] ?? '');
    const isChat = path === '/chat';
    for (const message of isChat ? readChat(body) : [readWebhook(body)]) {
      const arrival: Arrival = {
        ...message,
        at: world.now,
        via: from,
        id,
        isAnswered: this.mode !== 'loses-answers',
        answeredAt: world.now + this.answerMs,
      };
      this.arrivals.push(arrival);
      trace.add('sink', describe(arrival));
    }
    if (this.mode === 'loses-answers') return 'reset';
    return { status: 200, afterMs: this.answerMs, ...(isChat ? { body: 'ok' } : {}) };
  };
}

type Message = Pick<Arrival, 'by' | 'receiver' | 'groupKey' | 'firing' | 'resolved' | 'reason'>;

function readWebhook(body: string): Message {
  const payload = JSON.parse(body) as Payload;
  const withStatus = (status: string): string[] =>
    payload.alerts.filter((alert) => alert.status === status).map(({ fingerprint }) => fingerprint);
  return {
    by: payload.externalURL.replace('http://', ''),
    receiver: payload.receiver,
    groupKey: payload.groupKey,
    firing: withStatus('firing'),
    resolved: withStatus('resolved'),
    reason: payload.notification_reason,
  };
}

/** In the chat, each alert is its own group. A digest lists several of them. */
function readChat(body: string): readonly Message[] {
  const [{ title, text }] = (JSON.parse(body) as ChatMessage).attachments;
  const lines = [...text.matchAll(/^(firing|resolved) ([0-9a-f]{16})$/gm)];
  return lines.map(([, status, fingerprint = '']) => ({
    by: title.replace('http://', ''),
    receiver: 'chat',
    groupKey: fingerprint,
    firing: status === 'firing' ? [fingerprint] : [],
    resolved: status === 'firing' ? [] : [fingerprint],
    reason: lines.length > 1 ? `in a digest of ${lines.length}` : '',
  }));
}

function refused(trace: Surroundings['trace'], answer: WebAnswer): WebAnswer {
  trace.add('sink', 'refused');
  return answer;
}

const describe = (arrival: Arrival): string =>
  `<== ${arrival.by}: ${arrival.receiver} ${arrival.groupKey} firing [${arrival.firing.map((each) => each.slice(0, 6)).join(' ')}] resolved [${arrival.resolved.map((each) => each.slice(0, 6)).join(' ')}] ${arrival.reason}`;
