/**
 * @module cluster-core/bus/bus-core
 *
 * A cluster whose members exchange messages through Redis or NATS instead of gossip. It uses the channels
 * that Grafana uses (tests/conformance/spec/gossip.md 6.2), so that Grafana can be a member: updates are published on the
 * channel of their state, full states on `full_state`. Tocsin replicas also have a channel each for messages
 * that only Tocsin understands.
 *
 * A bus delivers a message only to those who are subscribed at that moment. Therefore:
 *  - A replica that has just subscribed, for the first time or again, requests the state of the others.
 *  - A replica that could not publish something publishes its whole state when the bus is back.
 *  - Each replica sends itself a message twice a second. While these echoes do not arrive, the silence of the
 *    others proves nothing.
 */
import { AppError, delay, ignoreAppError, messageOf, orAppError, uuidV4, watchPauses } from '@tocsin/kernel';
import type { Cancel, MonoMs, PauseWatch } from '@tocsin/kernel';
import { compareUtf8, decodeUtf8, encodeUtf8, NO_BYTES } from '@tocsin/wire';
import { OWN_CHANNEL } from '../channel/envelope.ts';
import type { TcpPing } from '../channel/peer-presence.ts';
import type { GossipConfig } from '../config.ts';
import type { Examination } from '../probes/examination.ts';
import { sameBytes } from '../memberlist/address.ts';
import { startLoop } from '../memberlist/loop.ts';
import { clusterMetrics } from '../metrics.ts';
import type { ChannelName } from '../port.ts';
import type { Membership, MembershipContext, Peer } from '../worker/membership.ts';
import type { GossipPort } from '../worker/messages.ts';
import type { CoreDeps, GossipCore } from '../worker/seams.ts';
import { startWorkerCore } from '../worker/worker-core.ts';
import type { Bus } from './bus.ts';
import { BEAT_INTERVAL_MS, Presence } from './presence.ts';
import { decodeStateExtras, type StateExtras } from '../peer/part.ts';
import { stateMessages } from './state-messages.ts';

/** Channels that Grafana uses, too. */
const STATE = 'full_state';
const REQUEST = 'full_state:request';
/** Tells members to read the heartbeats now: a replica joined, or the one that the message names leaves. */
const CHANGE = `${OWN_CHANNEL}:members`;
const ownChannelOf = (name: string): string => `${OWN_CHANNEL}/${name}`;
/** States that this replica requested arrive here if the bus can address answers. */
const answersOf = (name: string): string => `${OWN_CHANNEL}:state/${name}`;
/** Processes publish their ID here, and so notice if two of them use this name. */
const usersOf = (name: string): string => `${OWN_CHANNEL}:name/${name}`;

const ECHO_INTERVAL_MS = 500;
/** An echo may take this long. It is less than the time after which silent replicas count as absent. */
const MAX_ECHO_GAP_MS = 1500;
/** A longer pause of this thread could make an echo seem too late. */
const PAUSE_MS = 750;
/** Gives the others time to subscribe again after the bus was unreachable. */
const RESUBSCRIBE_MS = 3000;
/** The readiness gate does not wait longer than this for an unreachable bus. */
const MAX_START_WAIT_MS = 10_000;
const REQUEST_INTERVAL_MS = 2000;
/** Members that send heartbeats but do not answer this many requests are paused or dead. */
const MAX_REQUESTS = 5;
const ANSWER_TIMEOUT_MS = 1500;
/**
 * Minimum time between two full states of one replica. Large states get more, or they overwhelm subscribers.
 */
const STATE_GAP_MS = 200;
const STATE_BYTES_PER_MS = 4000;
/** One failure causes several errors within this time, and the last one may only say that the connection is closed. */
const RELATED_ERRORS_MS = 3000;
const MAX_ARRIVING = 1024;
const MAX_ANSWERS_DUE = 256;
const MAX_IN_FLIGHT = 4096;
const MAX_CHANNELS = 65_536;

type BusConfig = Pick<
  GossipConfig,
  'name' | 'channels' | 'settleTimeoutMs' | 'pushPullIntervalMs' | 'exchangesAlerts'
>;

/** Runs the cluster for the main thread behind `port`. The core closes the bus when it has left. */
export function startBusCore(deps: CoreDeps, config: BusConfig, bus: Bus, port: GossipPort): GossipCore {
  return startWorkerCore(deps, config, port, (context) => new BusMembership(bus, config, context));
}

// Echoes, heartbeats and states are sent again regularly, so their failures are ignored.
class BusMembership implements Membership {
  /** Always empty: members are reached by name. */
  readonly address = '';
  readonly #bus: Bus;
  readonly #config: BusConfig;
  readonly #context: MembershipContext;
  /** Begins with the start time, so that the older of two processes has the smaller ID. */
  readonly #processId: string;
  #name: string;
  readonly #presence: Presence;
  readonly #loops: Cancel[] = [];
  readonly #followed = new Set<string>();
  readonly #answersDue = new Set<string>();
  readonly #waiting = new Set<() => void>();
  /** How many messages of a state that comes in several have arrived, by sender. */
  readonly #arriving = new Map<string, number>();
  /** Goodbyes wait for the next read of the heartbeats, which removes their members. */
  readonly #goodbyes: string[] = [];
  #members: ReadonlySet<string>;
  #startedAt: MonoMs = 0;
  #pauses: PauseWatch | undefined;
  #resumedAt: MonoMs = -Infinity;
  /** When the last echo arrived. */
  #echoedAt: MonoMs | undefined;
  #reconnectedAt: MonoMs = -Infinity;
  #isUnreachable = true;
  /** When the bus has last reported each error since it was reachable. */
  readonly #errors = new Map<string, MonoMs>();
  /** A server may pass messages on but refuse the commands for heartbeats. */
  #heartbeatError: string | undefined;
  /** Set while messages may have been missed. */
  #mustCatchUp = true;
  #isFirstJoinDone = false;
  #requests = 0;
  #inFlight = 0;
  /** Set when something could not be published. The others then get the whole state. */
  #mustPublishState = false;
  #isPublishing = false;
  #isReading = false;
  #mustReadAgain = false;
  #isLeaving = false;
  #isStopped = false;

  constructor(bus: Bus, config: BusConfig, context: MembershipContext) {
    this.#bus = bus;
    this.#config = config;
    this.#context = context;
    this.#processId = `${Math.floor(context.clock.wall())}-${uuidV4(context.random.fork('process'))}`;
    this.#name = config.name;
    this.#presence = new Presence(config.name);
    this.#members = new Set();
  }

  start(): void {
    this.#startedAt = this.#context.clock.mono();
    this.#pauses = watchPauses(this.#context, { longerThanMs: PAUSE_MS, onPause: () => this.#onPause() });
    this.#loops.push(this.#pauses.stop);
    this.#applyMembers();
    this.#followChannels();
    this.#bus.open({
      onMessage: (channel, payload, answerTo) => this.#receive(channel, payload, answerTo),
      onOpen: () => this.#onOpen(),
      onTrouble: (why) => this.#onTrouble(why),
    });
  }

  #onTrouble(why: string): void {
    const { clock, complaints } = this.#context;
    this.#pauses?.check();
    // The bus is not to blame for a timeout during a pause of this process. A real error comes again.
    if (clock.mono() - this.#resumedAt < ECHO_INTERVAL_MS) return;
    complaints.warn('Cannot use the message bus; reconnecting', { bus: this.#bus.kind, why });
    for (const [error, at] of this.#errors)
      if (clock.mono() - at > RELATED_ERRORS_MS) this.#errors.delete(error);
    this.#errors.set(why, clock.mono());
  }

  examine(): Promise<Examination> {
    const errors = [...this.#errors.keys()]
      .filter((why) => why !== 'Connection is closed.')
      .sort(compareUtf8);
    const error = this.#isUnreachable ? errors.join('; ') || 'no connection' : this.#heartbeatError;
    const bus = { kind: this.#bus.kind, ...(error !== undefined && { error }) };
    const at = this.#context.clock.wall();
    return Promise.resolve({ at, address: '', label: '', isEncrypted: false, lookups: [], probes: [], bus });
  }

  #followChannels(): void {
    const own = [answersOf, usersOf, ownChannelOf].map((channelOf) => channelOf(this.#name));
    for (const channel of [STATE, REQUEST, CHANGE, ...own, ...this.#config.channels]) this.follow(channel);
  }

  join(): void {
    const loop = (intervalMs: number, run: () => void): void => {
      if (intervalMs > 0) this.#loops.push(startLoop(this.#context, () => intervalMs, run));
    };
    loop(ECHO_INTERVAL_MS, () => this.#tick());
    loop(BEAT_INTERVAL_MS, () => void this.#beatAndRead());
    loop(REQUEST_INTERVAL_MS, () => this.#checkFirstJoin());
    loop(this.#config.pushPullIntervalMs, () => this.#publishStateSoon(STATE));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const cancel of this.#loops) cancel();
    this.#answersDue.clear();
    await this.#bus.close();
  }

  members(): readonly Peer[] {
    return [...this.#members].map(peerOf);
  }

  // ---- messages -------------------------------------------------------------------------------------

  send(peer: string, payload: Uint8Array): void {
    this.sendReliably(peer, payload).catch(ignoreAppError);
  }

  async sendReliably(peer: string, payload: Uint8Array): Promise<void> {
    if (this.#members.has(peer)) await this.#bus.publish(ownChannelOf(peer), payload);
  }

  /** A member that is not subscribed may be reconnecting to the bus, so this never reports "refused". */
  pingOverTcp(): Promise<TcpPing> {
    return Promise.resolve('silent');
  }

  follow(channel: string): void {
    if (this.#followed.has(channel) || this.#followed.size >= MAX_CHANNELS) return;
    this.#followed.add(channel);
    this.#bus.subscribe(channel);
  }

  broadcast(channel: ChannelName, part: Uint8Array): void {
    void this.#publish('update', channel, part);
  }

  relay(): void {
    // The bus delivers every message to all members.
  }

  get isDrained(): boolean {
    return this.#inFlight === 0 && !this.#mustPublishState && !this.#isPublishing;
  }

  get isCutOff(): boolean {
    return this.#isUnreachable || this.#context.clock.mono() - this.#reconnectedAt < RESUBSCRIBE_MS;
  }

  async exchange(): Promise<void> {
    if (this.#members.size < 2) return;
    const answer = new Promise<void>((resolve, reject) => {
      const finish = (settle: () => void) => (): void => {
        cancel();
        this.#waiting.delete(onAnswer);
        settle();
      };
      const late = new AppError('deadline', `${this.#bus.kind}: no member answered with its state`);
      const onAnswer = finish(resolve);
      const cancel = this.#context.timers.after(
        ANSWER_TIMEOUT_MS,
        finish(() => reject(late)),
      );
      this.#waiting.add(onAnswer);
    });
    void this.#requestState();
    await answer;
  }

  measure(): void {
    const { meter } = this.#context;
    meter.set(clusterMetrics.messagesQueued, this.#inFlight, {});
    meter.set(clusterMetrics.healthScore, this.#presence.healthScore, {});
  }

  // ---- leaving --------------------------------------------------------------------------------------

  prepareToLeave(): void {
    this.#isLeaving = true;
  }

  leave(timeoutMs: number): Promise<void> {
    this.#isLeaving = true;
    return new Promise((resolve) => {
      const cancel = this.#context.timers.after(timeoutMs, resolve);
      void this.#sayGoodbye().then(() => {
        cancel();
        resolve();
      });
    });
  }

  async #sayGoodbye(): Promise<void> {
    try {
      await this.#publishState(STATE);
      await this.#bus.forget(this.#name);
      await this.#bus.publish(CHANGE, encodeUtf8(this.#name));
    } catch (thrown) {
      ignoreAppError(thrown);
    }
  }

  // ---- from the bus ---------------------------------------------------------------------------------

  #receive(channel: string, payload: Uint8Array, answerTo: string | undefined): void {
    if (this.#isStopped) return;
    const name = this.#name;
    switch (channel) {
      case STATE:
      case answersOf(name):
        return this.#onState(payload);
      case REQUEST:
        if (!isText(payload, name)) this.#publishStateSoon(answerTo ?? STATE);
        return;
      case CHANGE:
        this.#presence.onGoodbye(decodeUtf8(payload));
        if (payload.length > 0) this.#goodbyes.push(decodeUtf8(payload));
        void this.#read();
        return;
      case ownChannelOf(name):
        if (payload.length === 0) this.#onEcho();
        else this.#context.onMessage(payload);
        return;
      case usersOf(name):
        return this.#onUserOfName(decodeUtf8(payload));
      default:
        // After a change of name, messages for the owner of the old name still arrive.
        if (!channel.startsWith(OWN_CHANNEL)) this.#context.onMessage(payload);
    }
  }

  /** The older process keeps the name. The heartbeat of a dead one is no reason for a suffix. */
  #onUserOfName(processId: string): void {
    if (processId === this.#processId || this.#isLeaving) return;
    if (processId > this.#processId) return this.#announceName();
    const before = this.#name;
    this.#name = this.#context.rename();
    this.#presence.rename(this.#name);
    this.#members = new Set([...this.#members, this.#name]);
    this.#context.onJoin(peerOf(before));
    this.#followChannels();
    this.#onOpen();
  }

  #announceName(): void {
    this.#bus.publish(usersOf(this.#name), encodeUtf8(this.#processId)).catch(ignoreAppError);
  }

  #onState(message: Uint8Array): void {
    const extras = orAppError(() => decodeStateExtras(message));
    // This call logs and counts what is wrong with the message.
    if (extras instanceof AppError) return this.#context.onState(message);
    if (extras.from === this.#name) return;
    this.#context.onState(message);
    if (!this.#isWhole(extras)) return;
    for (const onAnswer of this.#waiting) onAnswer();
    this.#onFirstJoin('answered');
  }

  /** Whether this message completes a state. We may have subscribed in the middle of one. */
  #isWhole({ from, preceding, following }: StateExtras): boolean {
    if (from === undefined) return true;
    const isNext = preceding === 0 || this.#arriving.get(from) === preceding;
    if (isNext && following > 0 && this.#arriving.size < MAX_ARRIVING)
      this.#arriving.set(from, preceding + 1);
    else this.#arriving.delete(from);
    return isNext && following === 0;
  }

  /** An echo shows that all subscriptions are active, so answers to later requests will arrive. */
  #onEcho(): void {
    const now = this.#context.clock.mono();
    this.#echoedAt = now;
    if (this.#isUnreachable) {
      this.#isUnreachable = false;
      this.#reconnectedAt = now;
      this.#errors.clear();
      this.#context.logger.info('Connected to the message bus', { bus: this.#bus.kind });
    }
    if (!this.#mustCatchUp) return;
    this.#mustCatchUp = false;
    this.#presence.onServerReturned(now);
    this.#announceName();
    void this.#beatAndRead(true).then(() => this.#requestState());
  }

  #onOpen(): void {
    this.#mustCatchUp = true;
    this.#echo();
  }

  // ---- time -----------------------------------------------------------------------------------------

  #onPause(): void {
    this.#resumedAt = this.#context.clock.mono();
    // The echo may still be unread in the socket.
    if (!this.#isUnreachable) this.#echoedAt = this.#resumedAt;
  }

  #tick(): void {
    this.#pauses?.check();
    const now = this.#context.clock.mono();
    if (!this.#isUnreachable && now - (this.#echoedAt ?? this.#startedAt) > MAX_ECHO_GAP_MS) {
      this.#isUnreachable = true;
      this.#mustCatchUp = true;
      this.#warnUnreachable();
    }
    this.#echo();
    if (this.#mustPublishState && !this.#isUnreachable) this.#publishStateSoon(STATE);
  }

  #warnUnreachable(): void {
    this.#context.logger.warn(
      'The message bus is unreachable; notifications are still sent, but other replicas may send duplicates until it is back. Check the server',
      { bus: this.#bus.kind },
    );
  }

  #echo(): void {
    this.#bus.publish(ownChannelOf(this.#name), NO_BYTES).catch(ignoreAppError);
  }

  // ---- members --------------------------------------------------------------------------------------

  async #beatAndRead(isNewcomer = false): Promise<void> {
    if (this.#isLeaving) return;
    const { clock, meter } = this.#context;
    const startedAt = clock.mono();
    try {
      await this.#bus.beat(this.#name, Math.floor(clock.wall() / 1000));
      meter.observe(clusterMetrics.pings, (clock.mono() - startedAt) / 1000, {
        peer: `${this.#bus.kind}-server`,
      });
      this.#presence.onHeartbeatStored();
      this.#heartbeatError = undefined;
      if (isNewcomer) await this.#bus.publish(CHANGE, NO_BYTES);
    } catch (thrown) {
      ignoreAppError(thrown);
      this.#heartbeatError = messageOf(thrown);
      meter.add(clusterMetrics.pingsFailed, 1, {});
    }
    await this.#read();
  }

  async #read(): Promise<void> {
    this.#mustReadAgain = true;
    if (this.#isReading) return;
    this.#isReading = true;
    const { clock } = this.#context;
    while (this.#mustReadAgain && !this.#isStopped) {
      this.#mustReadAgain = false;
      try {
        this.#presence.onRead(await this.#bus.beats(), clock.wall(), clock.mono());
      } catch (thrown) {
        ignoreAppError(thrown);
        this.#heartbeatError = messageOf(thrown);
        this.#presence.onFailure(clock.mono());
      }
      if (!this.#isStopped) this.#applyMembers();
    }
    this.#isReading = false;
    for (const name of this.#goodbyes.splice(0)) this.#context.onGoodbye(name);
  }

  #applyMembers(): void {
    const before = this.#members;
    this.#members = new Set(this.#presence.names);
    for (const name of this.#members) if (!before.has(name)) this.#context.onJoin(peerOf(name));
    for (const name of before) if (!this.#members.has(name)) this.#context.onLeave(peerOf(name), 'left');
  }

  /** Requests states until a member answers or it is clear that none will. */
  #checkFirstJoin(): void {
    if (this.#isFirstJoinDone) return;
    const isAlone = this.#presence.hasRead && this.#members.size < 2;
    const isLate = this.#isUnreachable && this.#context.clock.mono() - this.#startedAt > MAX_START_WAIT_MS;
    if (isAlone || isLate || this.#requests >= MAX_REQUESTS) return this.#onFirstJoin('nobody');
    if (!this.#isUnreachable) void this.#requestState();
  }

  #onFirstJoin(outcome: 'answered' | 'nobody'): void {
    if (this.#isFirstJoinDone) return;
    this.#isFirstJoinDone = true;
    if (this.#isUnreachable) this.#warnUnreachable();
    this.#context.onFirstJoin(outcome);
  }

  // ---- state ----------------------------------------------------------------------------------------

  async #requestState(): Promise<void> {
    this.#requests++;
    try {
      await this.#bus.publish(REQUEST, encodeUtf8(this.#name), answersOf(this.#name));
    } catch (thrown) {
      ignoreAppError(thrown);
    }
  }

  /** Publishes the state soon. All requests that arrive until then share one answer. */
  #publishStateSoon(channel: string): void {
    if (this.#answersDue.size < MAX_ANSWERS_DUE) this.#answersDue.add(channel);
    if (!this.#isPublishing) void this.#publishDueStates();
  }

  async #publishDueStates(): Promise<void> {
    this.#isPublishing = true;
    for (const channel of this.#answersDue) {
      this.#answersDue.delete(channel);
      const bytes = await this.#publishState(channel);
      const pauseMs = STATE_GAP_MS + bytes / STATE_BYTES_PER_MS;
      await delay(this.#context.timers, pauseMs);
    }
    this.#isPublishing = false;
  }

  /** Resolves with the size of the state in bytes. */
  async #publishState(channel: string): Promise<number> {
    if (channel === STATE) this.#mustPublishState = false;
    const state = this.#context.localState();
    for (const message of stateMessages(state, this.#name))
      if (!(await this.#publish('full_state', channel, message))) break;
    return state.length;
  }

  /** Resolves with false when the bus is unreachable or too many messages are waiting. */
  async #publish(kind: 'update' | 'full_state', channel: string, payload: Uint8Array): Promise<boolean> {
    const { meter } = this.#context;
    const fail = (reason: string): void =>
      meter.add(clusterMetrics.publishFailures, 1, { msg_type: kind, reason });
    if (this.#inFlight >= MAX_IN_FLIGHT) {
      fail('buffer_overflow');
      this.#mustPublishState = true;
      return false;
    }
    this.#inFlight++;
    try {
      await this.#bus.publish(channel, payload);
      if (kind === 'update') meter.countMessages('Sent', kind, [payload]);
      return true;
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      fail(`${this.#bus.kind}_issue`);
      // A message that the bus refuses because of its content would be refused again.
      if (thrown.isRetryable) this.#mustPublishState = true;
      return !thrown.isRetryable;
    } finally {
      this.#inFlight--;
    }
  }
}

const peerOf = (name: string): Peer => ({ name, address: '' });

const isText = (bytes: Uint8Array, text: string): boolean => sameBytes(bytes, encodeUtf8(text));
