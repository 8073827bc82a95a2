/** Chooses how a message travels to one replica: as a packet, on the lasting connection, or on one of its own. */
import { AppError, backOffMs, type Clock, type MonoMs } from '@tocsin/kernel';
import { encodePart } from '../peer/part.ts';
import { encodeEnvelope, MAX_LIST, OWN_CHANNEL } from './envelope.ts';
import type { Answer, EnvelopeBody, Question } from './envelope.ts';
import type { PeerLink } from './peer-link.ts';

/** Larger messages go over TCP. Like in Alertmanager, this is half of a packet. */
export const MAX_PACKET_PART_BYTES = 700;
/** For how long TCP is used. If packets are still lost afterwards, the other replica asks again in time. */
const OVER_TCP_MS = 10_000;
const OVER_TCP_MAX_MS = 600_000;
/** Urgent messages with a connection of their own to one replica. Further ones are dropped like packets. */
const SMALL_STREAMS_MAX = 8;
/** The same for messages about alerts. Lost ones are repaired by later exchanges. */
const ALERT_STREAMS_MAX = 8;
/** This many questions, answers or receipts fit into a packet. */
const PACKET_LIST = 20;

export interface SenderDeps {
  readonly clock: Clock;
  name(): string;
  send(peer: string, payload: Uint8Array): void;
  sendReliably(peer: string, payload: Uint8Array): Promise<void>;
}

type Deps = SenderDeps & { peer: string; link: PeerLink; nextSeq(): number; onRefused(): void };

export class PeerSender {
  /** These wait for `flushUrgent`, so that they can share a message. */
  readonly urgent: { questions: Question[]; answers: Answer[]; receipts: number[] } = {
    questions: [],
    answers: [],
    receipts: [],
  };
  hasRepeatedQuestion = false;
  readonly #deps: Deps;
  #smallStreams = 0;
  #alertStreams = 0;
  #overTcpUntil: MonoMs = -Infinity;
  #switchesInARow = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  wrap(body: EnvelopeBody, seq: number = this.#deps.nextSeq()): Uint8Array {
    return encodePart({ key: OWN_CHANNEL, data: encodeEnvelope({ from: this.#deps.name(), seq, body }) });
  }

  /** Prefers a packet. */
  send(body: EnvelopeBody): void {
    this.sendPart(this.wrap(body), false);
  }

  sendPart(part: Uint8Array, mustStream: boolean): void {
    const { clock, link, peer } = this.#deps;
    const isSmall = part.length <= MAX_PACKET_PART_BYTES;
    const isStreamed = !isSmall || mustStream || clock.mono() < this.#overTcpUntil;
    if (isStreamed) this.streamSmall(part);
    if (!isStreamed || (isSmall && link.isOpen && !link.isWorking)) this.#deps.send(peer, part);
  }

  streamSmall(part: Uint8Array): void {
    if (this.#deps.link.sendUrgent(part) || this.#smallStreams >= SMALL_STREAMS_MAX) return;
    this.#smallStreams++;
    void this.stream(part).finally(() => this.#smallStreams--);
  }

  async stream(part: Uint8Array): Promise<void> {
    try {
      await this.#deps.sendReliably(this.#deps.peer, part);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      if (thrown.facts['refused'] === true) this.#deps.onRefused();
    }
  }

  sendAlerts(message: Uint8Array, mayBePacket: boolean): void {
    const { clock, link, peer } = this.#deps;
    const part = this.wrap({ type: 'alerts', message });
    const isPacket = mayBePacket && part.length <= MAX_PACKET_PART_BYTES;
    if (isPacket && clock.mono() >= this.#overTcpUntil) return this.#deps.send(peer, part);
    if (link.enqueue(part)) return link.flush();
    // Messages about alerts have streams of their own, so that heartbeats and leases do not wait for them.
    if (this.#alertStreams >= ALERT_STREAMS_MAX) return;
    this.#alertStreams++;
    void this.stream(part).finally(() => this.#alertStreams--);
  }

  /** Doubles the time when packets fail again, because each return to UDP costs seconds of silence. */
  switchToTcp(): void {
    const now = this.#deps.clock.mono();
    if (now < this.#overTcpUntil) return;
    if (now >= this.#overTcpUntil + OVER_TCP_MS) this.#switchesInARow = 0;
    this.#overTcpUntil = now + backOffMs(this.#switchesInARow++, OVER_TCP_MS, OVER_TCP_MAX_MS);
  }

  flushUrgent(): void {
    const { questions, answers, receipts } = this.urgent;
    const size = this.#deps.link.isOpen ? MAX_LIST : PACKET_LIST;
    while (questions.length + answers.length > 0) {
      const some = questions.splice(0, size);
      const body = { questions: some, answers: answers.splice(0, size - some.length) };
      this.#sendUrgent({ type: 'claims', ...body }, this.hasRepeatedQuestion);
    }
    while (receipts.length > 0) this.#sendUrgent({ type: 'receipt', seqs: receipts.splice(0, size) }, false);
    this.hasRepeatedQuestion = false;
  }

  /** Prefers the lasting connection. If that may be interrupted, a small message is sent as a packet, too. */
  #sendUrgent(body: EnvelopeBody, isRepeated: boolean): void {
    const { link, peer } = this.#deps;
    const part = this.wrap(body);
    if (!link.sendUrgent(part)) this.sendPart(part, false);
    else if (part.length <= MAX_PACKET_PART_BYTES && (isRepeated || !link.isWorking))
      this.#deps.send(peer, part);
  }
}
